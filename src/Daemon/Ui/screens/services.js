// All services of a datacenter, with failing services easy to find.
import { h, render } from '../core/view.js';
import { watch } from '../core/watch.js';
import { here, link, onMove } from '../core/place.js';
import { onRights } from '../core/rights.js';
import { many } from '../core/words.js';
import { sign, worst } from '../parts/health.js';
import { filtered } from '../parts/filter.js';
import { empty, none, notice } from '../parts/notice.js';
import '../parts/row-list.js';

/** The filter parameters in Consul's URLs, and a service's values for each. The agent's summary response lacks these fields. */
const narrowings = {
  kind: item => [item.Kind || 'service', item.ConnectedWithProxy || item.ConnectedWithGateway ? 'in-mesh' : 'not-in-mesh'],
  source: item => item.ExternalSources ?? [],
};

export function show(host, { dc, signal, before }) {
  let all = null, fault = null, only = null, watching = new AbortController();
  const filter = filtered({ title: 'Services', one: 'service', hint: 'Name or tag', draw, signal });

  function draw() {
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'service:read and node:read' }) : notice('loading'));
    const shown = filter.select(all);
    render(host, filter.head(all), only.length > 0 && h('p', { class: 'below-head' }, `Only ${only.map(([name, values]) => `${name} ${values.join(' or ')}`).join(', ')}.`, h('a', { href: link(dc, 'services') }, 'All services')), shown.length
      ? h('row-list', { class: 'services', 'aria-label': 'Services', items: shown, keyOf: item => item.Name, link: item => link(dc, 'services', item.Name), row, mark: filter.byName ? item => item.state : null, chosen: before })
      : all.length || only.length ? empty('No service matches') : none(dc, 'service', 'No services yet', 'consul-fast services register -name=web -port=80'));
  }

  function follow() {
    const asked = Object.keys(narrowings).map(name => [name, here().query.get(name)?.split(',')]).filter(([, values]) => values?.[0]);
    if (JSON.stringify(asked) === JSON.stringify(only)) return;
    only = asked;
    all = null;
    watching.abort();
    watching = new AbortController();
    draw();
    watch('internal/ui/services', {
      query: { dc, summary: only.length ? undefined : '' }, signal: AbortSignal.any([signal, watching.signal]),
      onData(data) {
        // The agent sorts by name. Sidecar proxies are shown with their service, not as separate rows.
        all = data.filter(item => item.Kind !== 'connect-proxy' && only.every(([name, values]) => narrowings[name](item).some(value => values.includes(value))));
        for (const item of all) {
          item.state = worst(item);
          item.sought = `${item.Name} ${(item.Tags ?? []).join(' ')}`.toLowerCase();
        }
        fault = null;
        draw();
      },
      onFault(now) { if (!all) { fault = now; draw(); } },
    });
  }

  onRights(draw, signal);
  onMove(follow, signal);
  follow();
}

function row(item) {
  const failing = (item.ChecksCritical ?? 0) + (item.ChecksWarning ?? 0), checks = failing + item.ChecksPassing;
  return [
    sign(item.state),
    h('span', { class: 'name' }, item.Name),
    h('span', { class: 'tags' }, (item.Tags ?? []).map(tag => h('span', { class: 'tag' }, tag))),
    h('span', { class: 'side' }, many(item.InstanceCount, 'instance')),
    h('span', { class: failing ? 'side checks failing' : 'side checks' }, failing ? `${failing} of ${many(checks, 'check')} failing` : many(checks, 'check')),
  ];
}
