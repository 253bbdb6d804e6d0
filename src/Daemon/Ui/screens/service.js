// One service: its instances, their failing checks, and its service mesh tabs.
import { h, render } from '../core/view.js';
import { settings } from '../core/api.js';
import { currentPeer, withPeer } from '../core/imports.js';
import { outageTimes } from '../core/outages.js';
import { causeOf, healthyCount, isFailing, isMaintenance, statusNames, watchService } from '../core/service-health.js';
import { here, link, onMove } from '../core/place.js';
import { count, list, many, since } from '../core/words.js';
import { addressOf, byTrouble } from '../parts/checks.js';
import { columns } from '../parts/columns.js';
import { filtered } from '../parts/filter.js';
import { sign } from '../parts/health.js';
import { tabs } from '../parts/menu.js';
import { empty, notice } from '../parts/notice.js';
import { apiGateway } from './service-api-gateway.js';
import { gateway } from './service-gateway.js';
import { intentions } from './service-intentions.js';
import { routing } from './service-routing.js';
import { topology } from './service-topology.js';
import '../parts/row-list.js';

const mostOutputs = 20;
const mesh = { topology: ['Topology', topology], intentions: ['Intentions', intentions], routing: ['Routing', routing] };
/** The tabs other than Instances, by service kind. */
const parts = {
  '': mesh,
  'api-gateway': { routes: ['Routes', apiGateway] },
  'ingress-gateway': { upstreams: ['Services', gateway], topology: mesh.topology },
  'terminating-gateway': { services: ['Services', gateway], intentions: mesh.intentions },
};

export function show(host, { dc, signal, names, before }) {
  const name = names[2], peer = currentPeer();
  let all = null, proxies = [], summary = null, fault = null, open = null, part = null, leaving = new AbortController();
  const filter = filtered({ title: name, one: 'instance', hint: 'Search by ID, node or tag', draw, signal });
  const outages = outageTimes({ dc, signal, draw, query: { service: name } });

  const kind = () => all[0]?.Service.Kind ?? '';
  const others = () => (!peer && parts[kind()]) || {};
  const chosen = () => Object.hasOwn(others(), open) ? others()[open][1] : null;

  function draw() {
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}", and node:read` }) : notice('loading'));
    if (!all.length) return render(host, notice('missing', name, { title: 'No such service', help: 'Nothing is registered under this name, or your token cannot read it.', action: h('a', { href: link(dc, 'services') }, 'All services') }));
    const tags = [...new Set(all.flatMap(item => item.Service.Tags ?? []))].sort(), more = Object.entries(others());
    render(host, part ? h('header', { key: 'head', class: 'head' }, h('h1', {}, name)) : filter.head(all),
      h('p', { class: 'below-head' },
        health(),
        peer && h('span', { class: 'soft' }, `imported from ${peer}`),
        kind() && h('span', { class: 'soft' }, kind()),
        settings.dashboards.service && h('a', { href: dashboard(settings.dashboards.service), target: '_blank', rel: 'noreferrer' }, 'Dashboard'),
        tags.length > 0 && h('span', { class: 'tags', role: 'group', 'aria-label': 'Tags', tabindex: 0 }, tags.map(tag => h('span', { class: 'tag' }, tag)))),
      more.length > 0 && tabs('Service sections', link(dc, 'services', name), [['instances', 'Instances', count(all.length)], ...more.map(([id, [title]]) => [id, title])], part ? open : 'instances'),
      part ? part.view() : instances());
  }

  const health = () => h('span', { class: 'health' }, h('b', { class: `status ${summary.status}` }, statusNames[summary.status]), ' ',
    [since(outages.ofService(name, summary.status)), healthyCount(summary), causeOf(summary)].filter(Boolean).join('; '));

  function row(item) {
    const failing = [...byTrouble(item.Checks), ...byTrouble(item.sidecarChecks)].filter(isFailing), [first] = failing, number = item.Checks.length + item.sidecarChecks.length;
    return [
      sign(item.state),
      h('span', { class: 'name' }, item.Service.ID || item.Service.Service),
      h('span', { class: 'cell' }, item.Node.Node),
      h('span', { class: 'cell wide-only' }, addressOf(item)),
      h('span', { class: failing.length ? 'cell failing' : 'cell' }, failing.length
        ? `${describe(first, item.sidecarChecks.includes(first))}${failing.length > 1 ? `, and ${failing.length - 1} more` : ''}`
        : number ? `${many(number, 'check')} passing` : 'no checks'),
    ];
  }

  function describe(check, isOfSidecar) {
    const start = since(outages.ofCheck(check)), owner = isOfSidecar ? 'sidecar: ' : '';
    return isMaintenance(check) ? `${owner}${`in maintenance ${start}`.trim()}: ${check.Notes}` : `${owner}${check.Name || check.CheckID} ${check.Status} ${start}`.trim();
  }

  function instances() {
    const shown = filter.select(all);
    return shown.length
      ? [columns('instances', '', 'Instance', 'Node', 'Address', 'Checks'),
        h('row-list', { key: 'instances', class: 'instances', 'aria-label': 'Instances', items: shown, keyOf: item => item.key, link: item => withPeer(link(dc, 'services', name, 'instances', item.Node.Node, item.Service.ID), peer), row, chosen: before, stamp: outages.version }),
        failingChecks(shown, shown.length < all.length ? shown.flatMap(item => item.sidecars) : proxies)]
      : empty('No instance matches');
  }

  const dashboard = template => template
    .replaceAll('{{Service.Name}}', encodeURIComponent(name)).replaceAll('{{Service.Namespace}}', 'default').replaceAll('{{Datacenter}}', encodeURIComponent(dc));

  function move() {
    if (open === here().names[3]) return;
    open = here().names[3];
    follow();
  }

  /** Runs one blocking query at a time, for the visible tab; beside another tab, the header is polled. The service kind must be loaded first. */
  function follow() {
    leaving.abort();
    leaving = new AbortController();
    const mine = AbortSignal.any([signal, leaving.signal]);
    part = all?.length && chosen() ? chosen()({ dc, name, kind: kind(), signal: mine, draw }) : null;
    draw();
    watchService({
      dc, name, peer, signal: mine, wait: part ? null : undefined,
      onData(data) {
        all = data.instances.map(item => ({ ...item, key: `${item.Node.Node}/${item.Service.ID}`, sought: [item.Service.ID, item.Node.Node, addressOf(item), ...(item.Service.Tags ?? [])].join(' ').toLowerCase() }));
        ({ proxies, summary } = data);
        fault = null;
        if (!!part !== !!(all.length && chosen())) return follow();
        draw();
        outages.refresh(!peer && (summary.ChecksCritical || summary.ChecksWarning));
      },
      onFault(now) { if (!all) { fault = now; draw(); } },
    });
  }

  onMove(() => here().names[1] === 'services' && here().names[2] === name && currentPeer() === peer && move(), signal);
  open = here().names[3];
  follow();
}

/** The full output of the failing checks. Instances that fail in the same way share an entry. Proxies come last, because they fail with their service. */
function failingChecks(instances, proxies) {
  const failingOf = items => byTrouble(items.flatMap(item => item.Checks.filter(isFailing).map(check => ({ ...check, instance: `${item.Service.ID} on ${item.Node.Node}` }))));
  const groups = [...Map.groupBy([instances, proxies].flatMap(failingOf), check => JSON.stringify([check.Status, check.Name, check.Notes, check.Output])).values()];
  return groups.length > 0 && h('section', { key: 'failing', class: 'part failing-checks', tabindex: 0, 'aria-label': 'Failing checks' }, h('h2', {}, 'Failing checks'),
    h('ul', { class: 'checks-list' }, groups.slice(0, mostOutputs).map(checks => h('li', {},
      h('h3', {}, sign(checks[0].Status), checks[0].Name || checks[0].CheckID),
      h('p', { class: 'soft' }, list(checks.map(check => check.instance))),
      checks[0].Notes && h('p', {}, checks[0].Notes),
      checks[0].Output && h('pre', { class: 'output' }, checks[0].Output)))),
    groups.length > mostOutputs && h('p', { class: 'soft' }, `${count(groups.length - mostOutputs)} more are not shown. Open an instance to see its checks.`));
}
