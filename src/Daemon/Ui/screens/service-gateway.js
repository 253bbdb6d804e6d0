// The services linked to a gateway.
import { h } from '../core/view.js';
import { path } from '../core/api.js';
import { link } from '../core/place.js';
import { healthOf, healthyCount, loadBriefs, statusNames } from '../core/service-health.js';
import { poll, watch } from '../core/watch.js';
import { sign } from '../parts/health.js';
import { empty, notice } from '../parts/notice.js';
import '../parts/row-list.js';

export function gateway({ dc, name, signal, draw }) {
  let linked = null, all = null, fault = null;

  function view() {
    if (!all) return fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : notice('loading');
    if (!all.length) return empty('This gateway has no linked services', 'consul-fast config write gateway.hcl');
    return h('row-list', { key: 'linked', class: 'linked', 'aria-label': 'Linked services', items: all, keyOf: item => item.Name, link: item => link(dc, 'services', item.Name), row });
  }

  const row = item => [
    sign(item.state, statusNames[item.status]), h('span', { class: 'name' }, item.Name),
    h('span', { class: 'said' }, (item.GatewayConfig?.Addresses ?? []).join(', ')),
    h('span', { class: 'side' }, healthyCount(item))];

  // The gateway's summaries omit the checks of sidecar proxies.
  const refresh = poll(async () => {
    if (!linked) return;
    const briefs = await loadBriefs(dc, signal).catch(error => all ? Promise.reject(error) : show(error));
    if (!briefs) return;
    all = linked.map(({ Name, GatewayConfig }) => ({ InstanceCount: 0, ...briefs.get(Name), Name, GatewayConfig })).map(item => ({ ...item, ...healthOf(item) }));
    show(null);
  }, signal);

  function show(error) {
    fault = error;
    draw();
  }

  watch(`internal/ui/gateway-services-nodes/${path(name)}`, { query: { dc }, signal, onData(data) { linked = data; refresh(); }, onFault: show });
  return { view };
}
