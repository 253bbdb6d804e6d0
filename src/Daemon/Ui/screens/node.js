// One node: health checks, service instances, round-trip times and lock sessions.
import { h, render } from '../core/view.js';
import { call, path } from '../core/api.js';
import { changed, failed } from '../core/changes.js';
import { loadMembers, productOf } from '../core/cluster.js';
import { outageTimes } from '../core/outages.js';
import { onPulse } from '../core/pulse.js';
import { onRights, writing } from '../core/rights.js';
import { isFailing, isProxy, withSidecars } from '../core/service-health.js';
import { catchUp, poll, watch } from '../core/watch.js';
import { here, link, onMove } from '../core/place.js';
import { count } from '../core/words.js';
import { checkList, facts, stateOf } from '../parts/checks.js';
import { confirm } from '../parts/dialog.js';
import { rank, sign } from '../parts/health.js';
import { tabs } from '../parts/menu.js';
import { empty, notice } from '../parts/notice.js';
import { distances } from '../parts/distances.js';
import '../parts/row-list.js';

/** Coordinates and versions change slowly, and both lists cover all nodes. */
const detailsInterval = 60_000;

export function show(host, { dc, signal, names }) {
  const name = names[2], address = link(dc, 'nodes', name);
  let node = null, sessions = null, sessionsFault = null, coordinates = null, fault = null, member = null;
  const outages = outageTimes({ dc, signal, draw, query: { node: name } });

  const parts = {
    'health-checks': () => node.Checks.length ? checkList(node.Checks, outages) : h('p', { class: 'soft' }, 'No health checks, so the status is unknown.'),
    'service-instances': instances,
    'round-trip-time': () => coordinates && distances(name, coordinates, other => link(dc, 'nodes', other)),
    'lock-sessions': locks,
    metadata: () => Object.keys(node.Meta ?? {}).length ? facts(Object.entries(node.Meta)) : h('p', { class: 'soft' }, 'No metadata.'),
  };

  function draw() {
    if (!node) return render(host, !fault ? notice('loading') : fault.kind === 'missing' ? notice('missing', name, { title: 'No such node', action: h('a', { href: link(dc, 'nodes') }, 'All nodes') }) : notice(fault.kind, fault.message, { needs: `node:read on "${name}"` }));
    const open = parts[here().names[3]] ? here().names[3] : 'health-checks';
    render(host,
      h('header', { class: 'head thing' }, h('h1', {}, sign(stateOf(node.Checks)), name), h('p', { class: 'soft' }, [node.Address, member && productOf(member)].filter(Boolean).join('  ·  '))),
      tabs('Node sections', address, [
        ['health-checks', 'Checks', count(node.Checks.length)], ['service-instances', 'Instances', count(node.Services.length)], ['round-trip-time', 'Round-trip time'],
        ['lock-sessions', 'Sessions', sessions && count(sessions.length)], ['metadata', 'Metadata']], open),
      open === 'service-instances' ? instances() : h('section', { key: open, class: 'part', tabindex: 0, 'aria-label': open.replaceAll('-', ' ') }, parts[open]()));
  }

  function instances() {
    if (!node.Services.length) return empty('No instances on this node');
    const checks = Object.groupBy(node.Checks, check => check.ServiceID);
    const all = node.Services.map(Service => ({ Node: node, Service, Checks: [...checks[''] ?? [], ...checks[Service.ID] ?? []] }));
    const items = withSidecars(all, all.filter(isProxy)).map(({ Service, state }) => ({ ...Service, Address: Service.Address || node.Address, state })).sort((a, b) => rank[a.state] - rank[b.state]);
    return h('row-list', { class: 'linked', 'aria-label': 'Instances', items, keyOf: item => item.ID, link: item => link(dc, 'services', item.Service, 'instances', name, item.ID), row });
  }

  function locks() {
    if (!sessions) return sessionsFault && notice(sessionsFault.kind, sessionsFault.message, { needs: `session:read on "${name}"` });
    if (!sessions.length) return h('p', { class: 'soft' }, 'This node has no sessions.');
    return h('ul', { class: 'checks-list' }, sessions.map(session => h('li', { key: session.ID },
      h('h3', {}, session.Name || 'Unnamed', h('button', { class: 'plain', ...writing(dc, 'session', name), onclick: () => end(session) }, 'Destroy')),
      facts([['ID', session.ID], ['On invalidation', session.Behavior === 'delete' ? 'its keys are deleted' : 'its locks are released'], ['Time to live', session.TTL], ['Lock delay', `${session.LockDelay / 1e9} s`], ['Checks', (session.NodeChecks ?? session.Checks ?? []).join(', ')]]))));
  }

  async function end(session) {
    const what = session.Name || session.ID;
    if (!await confirm({ title: `Destroy session ${what}?`, words: `${session.Behavior === 'delete' ? 'Its locked keys will be deleted' : 'Its locks will be released'} in ${dc}. This cannot be undone.`, action: 'Destroy session' })) return;
    try {
      await call(`session/destroy/${path(session.ID)}`, { method: 'PUT', query: { dc } });
      changed(`Destroyed session ${what}`);
    } catch (problem) {
      failed(problem, 'The session was not destroyed');
    }
    catchUp();
  }

  draw();
  poll(async () => {
    // Both are optional: external nodes have no agent.
    const [members, far] = await Promise.allSettled([loadMembers(dc, signal), call('coordinate/nodes', { query: { dc }, signal })]);
    member = members.value?.get(name);
    coordinates = far.value?.data ?? [];
    draw();
  }, signal, detailsInterval);
  watch(`session/node/${path(name)}`, {
    query: { dc }, signal, wait: null,
    onData(data) { sessions = data; draw(); },
    onFault(now) { sessionsFault = now; draw(); },
  });
  onMove(() => node && draw(), signal);
  onPulse(draw, signal);
  onRights(draw, signal);
  watch(`internal/ui/node/${path(name)}`, {
    query: { dc }, signal,
    onData(data) { node = data; fault = null; draw(); outages.refresh(node.Checks.some(isFailing)); },
    onFault(now) { if (now.kind === 'missing') node = null; if (!node) { fault = now; draw(); } },
  });
}

const row = item => [
  sign(item.state),
  h('span', { class: 'name' }, item.ID),
  h('span', { class: 'said' }, item.ID !== item.Service && item.Service),
  h('span', { class: 'side address' }, item.Port ? `${item.Address}:${item.Port}` : item.Address),
];
