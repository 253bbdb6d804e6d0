// A service's discovery chain: routes, splits and failover targets.
import { h } from '../core/view.js';
import { path } from '../core/api.js';
import { link } from '../core/place.js';
import { watch } from '../core/watch.js';
import { duration } from '../core/words.js';
import { notice } from '../parts/notice.js';
import { requests } from '../parts/rule.js';

const usualTimeout = '5s';

export function routing({ dc, name, signal, draw }) {
  let chain = null, fault = null;

  function view() {
    if (!chain) return fault ? notice(fault.kind, fault.message, fault.kind === 'missing' ? { title: 'Routing is unavailable', help: 'This agent is too old to report the discovery chain.' } : { needs: `service:read on "${name}"` }) : notice('loading');
    return h('section', { key: 'routing', class: 'part' }, h('p', { class: 'soft' }, `Service mesh protocol: ${chain.Protocol}`),
      chain.Nodes[chain.StartNode]?.Type === 'resolver' && h('p', { class: 'target' }, 'No routes or splits are configured, so all traffic goes'), way(chain.StartNode));
  }

  function way(id) {
    const node = chain.Nodes[id];
    if (node?.Type === 'router') return h('ol', { class: 'ways' }, node.Routes.map(route => h('li', {}, h('p', {}, h('b', {}, requests(route.Definition.Match?.HTTP)), extras(route.Definition.Destination)), way(route.NextNode))));
    if (node?.Type === 'splitter') return h('ul', { class: 'ways' }, node.Splits.map(split => h('li', {}, h('p', {}, h('b', {}, `${split.Weight} %`)), way(split.NextNode))));
    if (!node) return null;
    const { Target, Failover, ConnectTimeout } = node.Resolver;
    return h('div', { class: 'target' },
      h('p', {}, target(Target), notes([ConnectTimeout !== usualTimeout && `connect timeout ${duration(ConnectTimeout)}`, node.LoadBalancer?.Policy?.replaceAll('_', ' ')])),
      (Failover?.Targets ?? []).map((id, at) => h('p', { class: 'soft' }, at ? 'then ' : 'fails over ', target(id))));
  }

  function target(id) {
    const { Service, ServiceSubset, Subset, Datacenter } = chain.Targets[id];
    return ['to ', h('a', { href: link(Datacenter, 'services', Service) }, Service), ServiceSubset && `, subset ${ServiceSubset}`, Subset?.Filter && ` (${Subset.Filter})`, Datacenter !== dc && ` in ${Datacenter}`];
  }

  const notes = all => all.some(Boolean) && h('span', { class: 'soft' }, `  ·  ${all.filter(Boolean).join(', ')}`);
  const extras = to => to && notes([to.PrefixRewrite && `prefix rewritten to ${to.PrefixRewrite}`, to.RequestTimeout && `request timeout ${duration(to.RequestTimeout)}`, to.NumRetries && `${to.NumRetries} retries`]);

  watch(`discovery-chain/${path(name)}`, {
    query: { dc }, signal,
    onData(data) { chain = data.Chain; fault = null; draw(); },
    onFault(now) { if (!chain) { fault = now; draw(); } },
  });
  return { view };
}
