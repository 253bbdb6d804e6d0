// A service's downstreams and upstreams in the service mesh.
import { h } from '../core/view.js';
import { path } from '../core/api.js';
import { intentionLink } from '../core/intentions.js';
import { link } from '../core/place.js';
import { watch } from '../core/watch.js';
import { count, many } from '../core/words.js';
import { sign, worst } from '../parts/health.js';
import { notice } from '../parts/notice.js';
import { traffic } from './service-traffic.js';

const most = 200;
const reasons = {
  'default-allow': 'allowed by default', 'wildcard-intention': 'via a wildcard intention', 'specific-intention': 'via an intention', 'routing-config': 'via routing configuration',
};

export function topology({ dc, name, kind, signal, draw }) {
  let found = null, fault = null;
  const flow = traffic({ dc, name, signal, draw });

  function view() {
    if (!found) return fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : notice('loading');
    return h('section', { key: 'topology', class: 'part topology' },
      side('Called by', 'Downstreams', 'No known downstreams.', other => [other, name]),
      h('div', { class: 'centre' }, h('b', {}, name), h('span', { class: 'soft' }, found.Protocol)),
      side('Calls', 'Upstreams', 'No known upstreams.', other => [name, other]),
      found.FilteredByACLs && h('p', { class: 'soft' }, 'Some services are hidden by ACLs.'),
      flow.view());
  }

  const side = (title, way, none, ends, all = found[way]) => h('section', {}, h('h2', {}, title), all.length
    ? h('ul', {}, all.slice(0, most).map(each => h('li', { key: `${each.Datacenter} ${each.Name}` }, one(each, ends(each.Name)), flow.of(way, each))), all.length > most && h('li', { class: 'soft' }, `and ${count(all.length - most)} more`))
    : h('p', { class: 'soft' }, none));

  function one(each, [source, destination]) {
    const { Allowed, HasPermissions, HasExact } = each.Intention, refused = !Allowed && !HasPermissions;
    const rule = HasExact ? intentionLink(dc, source, destination) : `${link(dc, 'intentions', 'create')}?source=${encodeURIComponent(source)}&destination=${encodeURIComponent(destination)}`;
    return [
      sign(worst(each)), h('a', { class: 'name', href: link(each.Datacenter || dc, 'services', each.Name) }, each.Name),
      h('span', { class: 'said' }, HasPermissions ? 'some requests' : refused ? ['denied  ', h('a', { href: rule }, HasExact ? 'Change' : 'Allow')] : reasons[each.Source]),
      h('span', { class: 'soft' }, [each.Datacenter && each.Datacenter !== dc && `in ${each.Datacenter}`, many(each.InstanceCount, 'instance')].filter(Boolean).join(', ')),
    ];
  }

  watch(`internal/ui/service-topology/${path(name)}`, {
    query: { dc, kind }, signal,
    onData(data) { found = data; fault = null; flow.speaks(data.Protocol); draw(); },
    onFault(now) { if (!found) { fault = now; draw(); } },
  });
  return { view };
}
