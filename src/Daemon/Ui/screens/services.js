// All services of a datacenter, including those that it imports: first those that are down, then those that are degraded.
import { h, render } from '../core/view.js';
import { watchImports, withPeer } from '../core/imports.js';
import { outageTimes } from '../core/outages.js';
import { watch } from '../core/watch.js';
import { here, link, onMove } from '../core/place.js';
import { onRights } from '../core/rights.js';
import { addInstanceCounts, causeOf, healthOf, healthyCount, statusNames } from '../core/service-health.js';
import { turns } from '../core/turns.js';
import { since } from '../core/words.js';
import { columns } from '../parts/columns.js';
import { sign, worst } from '../parts/health.js';
import { filtered } from '../parts/filter.js';
import { empty, none, notice } from '../parts/notice.js';
import '../parts/row-list.js';

/** The filter parameters in Consul's URLs, and a service's values for each. The agent's summary response lacks these fields. */
const narrowings = {
  kind: item => [item.Kind || 'service', item.ConnectedWithProxy || item.ConnectedWithGateway ? 'in-mesh' : 'not-in-mesh'],
  source: item => item.ExternalSources ?? [],
};
const gateways = { 'api-gateway': 'API gateway', 'ingress-gateway': 'ingress gateway', 'mesh-gateway': 'mesh gateway', 'terminating-gateway': 'terminating gateway' };
const choices = [['down', 'critical'], ['degraded', 'warning'], ['healthy', 'passing'], ['unchecked', 'unknown', 'without checks']];

export function show(host, { dc, signal, before }) {
  let all = null, local = null, imported = [], fault = null, only = null, watching = new AbortController();
  const filter = filtered({ title: 'Services', one: 'service', hint: 'Search by name or tag', choices, draw, signal });
  const outages = outageTimes({ dc, signal, draw }), turn = turns();

  function draw() {
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'service:read and node:read' }) : notice('loading'));
    const shown = filter.select(all);
    render(host, filter.head(all), only.length > 0 && h('p', { class: 'below-head' }, `Only ${only.map(([name, values]) => `${name} ${values.join(' or ')}`).join(', ')}.`, h('a', { href: link(dc, 'services') }, 'All services')), shown.length
      ? [columns('services', '', 'Service', 'Status', 'Instances', 'Details'),
        h('row-list', { class: 'services', 'aria-label': 'Services', items: shown, keyOf: item => withPeer(item.Name, item.PeerName), link: item => withPeer(link(dc, 'services', item.Name), item.PeerName), row, mark: filter.byName ? item => item.state : null, chosen: before, stamp: outages.version })]
      : all.length || only.length ? empty('No service matches') : none(dc, 'service', 'No services yet', 'consul-fast services register -name=web -port=80'));
  }

  const row = item => [
    sign(item.state, ''),
    h('span', { class: 'titled', title: [item.Name, ...item.Tags ?? []].join(', ') }, h('span', { class: 'name' }, item.Name),
      gateways[item.Kind] && h('span', { class: 'tag gateway' }, gateways[item.Kind]),
      h('span', { class: 'tags' }, item.PeerName && h('span', { class: 'tag' }, `from ${item.PeerName}`), (item.Tags ?? []).map(tag => h('span', { class: 'tag' }, tag)))),
    h('span', { class: `status ${item.status}` }, statusNames[item.status]),
    h('span', { class: 'cell' }, healthyCount(item)),
    details([causeOf(item), !item.PeerName && since(outages.ofService(item.Name, item.status))].filter(Boolean).join('; ')),
  ];
  const details = text => h('span', { class: 'cell cause', title: text || null }, text);

  /** Sidecar proxies are shown with their service, not as separate rows. */
  const prepare = services => services.filter(item => item.Kind !== 'connect-proxy')
    .map(item => Object.assign(item, healthOf(item), { worstCheck: worst(item), sought: [item.Name, item.PeerName ?? '', gateways[item.Kind] ?? '', ...item.Tags ?? []].join(' ').toLowerCase() }));

  /** The agent sorts by name. The summaries of imports lack the fields that Consul's URLs filter by. */
  function merge() {
    all = !local || only.length || !imported.length ? local : [...local, ...imported].sort((a, b) => (a.Name > b.Name) - (a.Name < b.Name));
    draw();
  }

  function follow() {
    const asked = Object.keys(narrowings).map(name => [name, here().query.get(name)?.split(',')]).filter(([, values]) => values?.[0]);
    if (JSON.stringify(asked) === JSON.stringify(only)) return;
    only = asked;
    all = local = null;
    watching.abort();
    watching = new AbortController();
    draw();
    const current = AbortSignal.any([signal, watching.signal]);
    watch('internal/ui/services', {
      query: { dc, summary: only.length ? undefined : '' }, signal: current,
      async onData(data) {
        const isLatest = turn(), found = data.filter(item => !item.PeerName && only.every(([name, values]) => narrowings[name](item).some(value => values.includes(value))));
        if (only.length) await addInstanceCounts(dc, found, current);
        if (current.aborted || !isLatest()) return;
        local = prepare(found);
        fault = null;
        merge();
        outages.refresh(local.some(item => item.Failing));
      },
      onFault(now) { if (!all) { fault = now; draw(); } },
    });
  }

  onRights(draw, signal);
  onMove(follow, signal);
  follow();
  watchImports({ dc, signal, onData(data) { if (data.length || imported.length) { imported = prepare(data); merge(); } } });
}
