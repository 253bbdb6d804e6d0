// The built-in metrics provider. Queries Prometheus for the last 15 minutes of Envoy metrics.
import { short } from './words.js';

const seconds = 15 * 60, step = 10, smoothing = 120;
const isHttp = protocol => ['http', 'http2', 'grpc'].includes(protocol);
const faults = { 403: 'Metrics require a token that can read all services and nodes, and paths that the metrics proxy allows.', 502: 'The agent cannot reach Prometheus.' };
const is = (end, service, dc) => `consul_${end}_service=${JSON.stringify(service)},consul_${end}_datacenter=${JSON.stringify(dc)}`;
const by = end => ['service', 'namespace', 'datacenter'].map(label => `consul_${end}_${label}`);

/** For each side of a service: its request and connection metrics, the labels that identify the peer, and Envoy's names for inbound and outbound. */
const sides = {
  own: (service, dc) => ({ labels: [], requests: ['envoy_http_downstream_rq', `${is('source', service, dc)},envoy_http_conn_manager_prefix="public_listener"`], connections: ['envoy_tcp_downstream_cx', `${is('source', service, dc)},envoy_tcp_prefix="public_listener"`] }),
  upstream: (service, dc) => ({ labels: by('upstream'), requests: ['envoy_http_downstream_rq', `${is('source', service, dc)},envoy_http_conn_manager_prefix="upstream"`], connections: ['envoy_tcp_downstream_cx', `${is('source', service, dc)},envoy_tcp_prefix=~"upstream.*"`] }),
  downstream: (service, dc) => ({ labels: by('source'), requests: ['envoy_cluster_upstream_rq', is('destination', service, dc)], connections: ['envoy_cluster_upstream_cx', is('destination', service, dc)], ways: ['tx', 'rx'] }),
};

const rate = ([name, selector], suffix, labels, more = '', range = seconds) => `sum by (${labels}) (rate(${name}_${suffix}{${selector}${more}}[${range}s]))`;
/** Envoy does not emit this metric until the first error. */
const errors = (requests, labels, range) => `(${rate(requests, 'xx', labels, ',envoy_response_code_class="5"', range)} or 0 * ${rate(requests, 'xx', labels, '', range)})`;

/** [label, description, query, unit] */
const ofRequests = ({ requests, labels }) => [
  ['Requests', 'Requests per second', rate(requests, 'completed', labels), '/s'],
  ['Errors', 'Responses with status 500 or higher', `100 * ${errors(requests, labels)} / ${rate(requests, 'xx', labels)}`, '%'],
  ...[50, 99].map(share => [`P${share}`, `${share} % of requests were faster`, `histogram_quantile(${share / 100}, ${rate(requests, 'time_bucket', [...labels, 'le'])})`, 'ms']),
];
const ofConnections = ({ connections, labels, ways: [inbound, outbound] = ['rx', 'tx'] }) => [
  ['Connections', 'New connections per second', rate(connections, 'total', labels), '/s'],
  ['In', 'Traffic to the destination service', `8 * ${rate(connections, `${inbound}_bytes_total`, labels)}`, 'bit/s'],
  ['Out', 'Traffic from the destination service', `8 * ${rate(connections, `${outbound}_bytes_total`, labels)}`, 'bit/s'],
];

/** @param get requests a Prometheus path, and resolves to the response status and text */
export function prometheus(get) {
  async function ask(path, query) {
    const { status, text } = await get(`/api/v1/${path}?${new URLSearchParams(query)}`);
    if (status !== 200) throw new Error(faults[status] ?? `Prometheus returned ${status}: ${text.slice(0, 200)}`);
    try {
      return [...JSON.parse(text).data.result];
    } catch {
      throw new Error('The server at ui_config.metrics_proxy.base_url is not Prometheus.');
    }
  }

  /** Returns stats keyed by peer. Queries run sequentially, because all tabs share a few browser connections. */
  async function stats(side, figures) {
    const found = {};
    for (const [label, desc, query, unit] of figures) {
      for (const { metric, value } of await ask('query', { query })) {
        if (Number.isFinite(+value[1])) (found[side.labels.map(name => metric[name] ?? 'default').join('.')] ??= []).push({ label, desc, value: short(+value[1], unit) });
      }
    }
    return found;
  }

  const ofOthers = side => async (service, dc) => {
    const where = side(service, dc);
    return { stats: { ...await stats(where, ofConnections(where)), ...await stats(where, ofRequests(where)) } };
  };

  return {
    upstreamRecentSummaryStats: ofOthers(sides.upstream),
    downstreamRecentSummaryStats: ofOthers(sides.downstream),
    async serviceRecentSummaryStats(service, dc, _, protocol) {
      const own = sides.own(service, dc);
      return { stats: (await stats(own, (isHttp(protocol) ? ofRequests : ofConnections)(own)))[''] ?? [] };
    },
    async serviceRecentSummarySeries(service, dc, _, protocol) {
      const { requests, connections } = sides.own(service, dc), end = Math.floor(Date.now() / 1000 / step) * step, points = new Map();
      const lately = (figure, suffix) => rate(figure, suffix, [], '', smoothing);
      const lines = isHttp(protocol)
        ? { Requests: lately(requests, 'xx'), Errors: errors(requests, [], smoothing) }
        : { In: `8 * ${lately(connections, 'rx_bytes_total')}`, Out: `8 * ${lately(connections, 'tx_bytes_total')}` };
      for (const [label, query] of Object.entries(lines)) {
        const [line] = await ask('query_range', { query, start: end - seconds, end, step });
        for (const [time, value] of line?.values ?? []) points.set(time, { ...points.get(time), time: time * 1000, [label]: +value });
      }
      return { unitSuffix: isHttp(protocol) ? '/s' : 'bit/s', labels: lines, data: [...points.values()] };
    },
  };
}
