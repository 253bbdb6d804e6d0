// A service is down if all its instances are critical, and degraded if any other check fails. An instance with a warning counts as
// healthy, because DNS still returns it. A failing sidecar proxy degrades its service. All screens derive health here.
import { call, path } from './api.js';
import { poll, watch } from './watch.js';
import { count, list, many } from './words.js';

const mostNamed = 3;
const icons = { down: 'critical', degraded: 'warning', healthy: 'passing', unchecked: 'unknown' };
export const statusNames = { down: 'Down', degraded: 'Degraded', healthy: 'Healthy', unchecked: 'No checks' };

/**
 * Evaluates a service summary. `healthy` is null if a check is critical but the servers are too old to count the affected instances.
 * `state` selects the icon.
 */
export function healthOf({ InstanceCount: total, ChecksPassing, ChecksWarning, ChecksCritical, Failing: failing }) {
  const healthy = failing ? total - failing.Critical : ChecksCritical ? null : total;
  const status = total > 0 && healthy === 0 ? 'down' : ChecksCritical || ChecksWarning ? 'degraded' : ChecksPassing ? 'healthy' : 'unchecked';
  return { status, state: icons[status], healthy, healthyShare: total && healthy !== null ? healthy / total : 1 };
}

export const isFailing = check => check.Status !== 'passing';
export const isMaintenance = check => /^_(node|service)_maintenance/.test(check.CheckID);

/** Returns the icon of an instance: its worst check, but at least a warning if a check of its sidecar fails. */
function instanceState({ Checks, sidecarChecks }) {
  const has = status => Checks.some(check => check.Status === status);
  return has('critical') ? 'critical' : Checks.some(isFailing) || sidecarChecks.some(isFailing) ? 'warning' : Checks.length || sidecarChecks.length ? 'passing' : 'unknown';
}

/** Adds `sidecars`, `sidecarChecks` and `state` to instances in the format of `health/service`. */
export function withSidecars(instances, proxies) {
  const byNode = Map.groupBy(proxies, proxy => proxy.Node.Node);
  return instances.map(instance => {
    const { ID, Service } = instance.Service, isSidecar = ({ Service: { Proxy } }) => Proxy.DestinationServiceName === Service && (Proxy.DestinationServiceID || ID) === ID;
    const sidecars = (byNode.get(instance.Node.Node) ?? []).filter(isSidecar);
    const item = { ...instance, sidecars, sidecarChecks: sidecars.flatMap(proxy => proxy.Checks.filter(check => check.ServiceID)) };
    return { ...item, state: instanceState(item) };
  });
}

export const isProxy = instance => instance.Service.Kind === 'connect-proxy';

/**
 * Watches a service's instances, and polls its proxies. Calls onData({instances, proxies, summary}) once both are known.
 * @param wait as for `watch`
 */
export function watchService({ dc, name, peer, signal, wait, onData, onFault }) {
  let instances = null, proxies = null, proxyIndex = 0;
  const report = () => instances && proxies && onData({ instances: withSidecars(instances, proxies), proxies, summary: summarize(instances, proxies) });
  const refreshProxies = poll(async () => {
    const { data, index } = await call(`health/connect/${path(name)}`, { query: { dc, peer, stale: '' }, signal }).catch(fault => {
      if (!signal.aborted) onFault(fault);
      throw fault;
    });
    if (index && index === proxyIndex) return;
    [proxies, proxyIndex] = [data.filter(isProxy), index];
    report();
  }, signal);
  watch(`health/service/${path(name)}`, {
    query: { dc, peer }, signal, wait, onFault,
    onData(data) {
      if (instances) refreshProxies();
      instances = data;
      report();
    },
  });
}

/** Builds the summary that the servers build for the list of services. */
function summarize(instances, proxies) {
  const checks = [...instances, ...proxies].flatMap(instance => instance.Checks), has = status => instance => instance.Checks.some(check => check.Status === status);
  const number = status => checks.filter(check => check.Status === status).length, nodesOf = some => [...new Set(some.map(instance => instance.Node.Node))];
  const critical = instances.filter(has('critical'));
  const summary = {
    InstanceCount: instances.length, ChecksPassing: number('passing'), ChecksWarning: number('warning'), ChecksCritical: number('critical'),
    Failing: {
      Critical: critical.length, Warning: instances.filter(instance => has('warning')(instance) && !has('critical')(instance)).length, Nodes: nodesOf(critical),
      FailedNodes: nodesOf(critical.filter(instance => instance.Checks.some(check => !check.ServiceID && check.Status === 'critical'))),
    },
  };
  return { ...summary, ...healthOf(summary) };
}

/** Resolves to the brief summaries of all local services by name. They include the checks of proxies, and count the failing instances. */
export async function loadBriefs(dc, signal) {
  const { data } = await call('internal/ui/services', { query: { dc, summary: '', stale: '' }, signal });
  return new Map(data.filter(brief => !brief.PeerName).map(brief => [brief.Name, brief]));
}

/** Adds the instance counts to summaries in Consul's format, which counts only checks. */
export async function addInstanceCounts(dc, services, signal) {
  const failing = services.filter(service => (service.ChecksCritical || service.ChecksWarning) && (service.Datacenter || dc) === dc);
  if (!failing.length) return;
  // After an error, the screens show check counts instead.
  const briefs = await loadBriefs(dc, signal).catch(() => null);
  for (const service of failing) service.Failing = briefs?.get(service.Name)?.Failing;
}

/** "0 of 3 healthy". A service that is degraded although all instances are healthy counts those without a warning: "2 of 3 passing". */
export function healthyCount({ InstanceCount: total, ChecksCritical, Failing: failing, status, healthy }) {
  if (!total) return 'no instances';
  if (status === 'unchecked') return many(total, 'instance');
  if (healthy === null) return `${many(ChecksCritical, 'check')} critical`;
  if (status !== 'degraded' || healthy < total) return `${count(healthy)} of ${count(total)} healthy`;
  return failing?.Warning ? `${count(total - failing.Warning)} of ${count(total)} passing` : many(total, 'instance');
}

/** Says where a service fails: "node node-2 is failing". Empty if the service is healthy. */
export function causeOf({ status, Failing: failing }) {
  if (!failing || (status !== 'down' && status !== 'degraded')) return '';
  const { Critical: critical, Warning: warning, Nodes: nodes = [], FailedNodes: failed = [] } = failing;
  if (!critical) return warning ? `${many(warning, 'instance')} with a warning` : 'a sidecar proxy is failing';
  const others = nodes.filter(node => !failed.includes(node));
  return [
    failed.length > 0 && (failed.length > 1 ? `${failed.length > mostNamed ? `${count(failed.length)} nodes` : `nodes ${list(failed)}`} are failing` : `node ${failed[0]} is failing`),
    others.length > 0 && `${critical > 1 && nodes.length === 1 ? `${count(critical)} instances ` : ''}critical on ${others.length > mostNamed ? `${count(others.length)} nodes` : list(others)}`,
  ].filter(Boolean).join('; ');
}

/** Returns the nodes that have failed, or that host critical instances of several services: [{name, hasFailed, services}], worst first. */
export function sharedNodes(services) {
  const nodes = new Map();
  for (const { Name, Failing: failing } of services) {
    for (const name of failing?.Nodes ?? []) {
      if (!nodes.has(name)) nodes.set(name, { name, hasFailed: false, services: [] });
      nodes.get(name).services.push(Name);
    }
    for (const name of failing?.FailedNodes ?? []) nodes.get(name).hasFailed = true;
  }
  return [...nodes.values()].filter(node => node.hasFailed || node.services.length > 1).sort((a, b) => b.hasFailed - a.hasFailed || b.services.length - a.services.length);
}
