// The services linked to a gateway.
import { h } from '../core/view.js';
import { path } from '../core/api.js';
import { link } from '../core/place.js';
import { addInstanceCounts, healthOf, healthyCount, statusNames } from '../core/service-health.js';
import { turns } from '../core/turns.js';
import { watch } from '../core/watch.js';
import { sign } from '../parts/health.js';
import { empty, notice } from '../parts/notice.js';
import '../parts/row-list.js';

export function gateway({ dc, name, signal, draw }) {
  let all = null, fault = null;
  const turn = turns();

  function view() {
    if (!all) return fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : notice('loading');
    if (!all.length) return empty('This gateway has no linked services', 'consul-fast config write gateway.hcl');
    return h('row-list', { key: 'linked', class: 'linked', 'aria-label': 'Linked services', items: all, keyOf: item => item.Name, link: item => link(dc, 'services', item.Name), row });
  }

  const row = item => [
    sign(item.state, statusNames[item.status]), h('span', { class: 'name' }, item.Name),
    h('span', { class: 'said' }, (item.GatewayConfig?.Addresses ?? []).join(', ')),
    h('span', { class: 'side' }, healthyCount(item))];

  watch(`internal/ui/gateway-services-nodes/${path(name)}`, {
    query: { dc }, signal,
    async onData(data) {
      const isLatest = turn();
      await addInstanceCounts(dc, data, signal);
      if (signal.aborted || !isLatest()) return;
      all = data.map(item => ({ ...item, ...healthOf(item) }));
      fault = null;
      draw();
    },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
  return { view };
}
