// One service instance: health checks with their full output, address, metadata and service mesh settings.
import { h, render } from '../core/view.js';
import { call, path } from '../core/api.js';
import { changed, failed } from '../core/changes.js';
import { currentPeer, withPeer } from '../core/imports.js';
import { outageTimes } from '../core/outages.js';
import { onPulse } from '../core/pulse.js';
import { onRights, writing } from '../core/rights.js';
import { isFailing, isProxy, watchService } from '../core/service-health.js';
import { shell } from '../core/shell.js';
import { go, link } from '../core/place.js';
import { addressOf, checkList, facts } from '../parts/checks.js';
import { confirm } from '../parts/dialog.js';
import { sign } from '../parts/health.js';
import { notice } from '../parts/notice.js';

export function show(host, { dc, signal, names }) {
  const [, , name, , node, id] = names, peer = currentPeer(), serviceLink = withPeer(link(dc, 'services', name), peer);
  let part = names[6];
  let item = null, fault = null, found = false;
  const outages = outageTimes({ dc, signal, draw, query: { node } });

  function draw() {
    if (!item) {
      return render(host, fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : !found ? notice('loading')
        : notice('missing', `${id} on ${node}`, { title: 'No such instance', help: 'It may have been removed.', action: h('a', { href: serviceLink }, `All instances of ${name}`) }));
    }
    const service = item.Service, checks = [...item.Checks, ...item.sidecarChecks];
    const proxy = (isProxy(item) ? item : item.sidecars[0])?.Service.Proxy;
    const exposed = proxy?.Expose?.Paths ?? [], upstreams = proxy?.Upstreams ?? [];
    render(host, h('div', { class: 'page' },
      h('header', { class: 'thing' },
        h('p', { class: 'soft' }, h('a', { href: serviceLink }, name), ' on ', peer ? `${node}, imported from ${peer}` : h('a', { href: link(dc, 'nodes', node) }, node)),
        h('h1', {}, sign(item.state), id || name)),
      h('section', { id: 'health-checks' }, h('h2', {}, 'Checks'), checks.length ? checkList(checks, outages) : h('p', { class: 'soft' }, 'No health checks, so the status is unknown.')),
      h('section', { id: 'addresses' }, h('h2', {}, 'Address'), facts([['Address', addressOf(item)],
        ...(service.Ports ?? []).map(port => [`Port ${port.Name}`, port.Default ? `${port.Port} (default)` : `${port.Port}`]), ['Tags', (service.Tags ?? []).join(', ')], ['Weight', service.Weights && `${service.Weights.Passing} when passing, ${service.Weights.Warning} when warning`],
        ...Object.entries(service.TaggedAddresses ?? {}).map(([tag, place]) => [tag, `${place.Address}:${place.Port}`])])),
      Object.keys(service.Meta ?? {}).length > 0 && h('section', { id: 'metadata' }, h('h2', {}, 'Metadata'), facts(Object.entries(service.Meta))),
      upstreams.length > 0 && h('section', { id: 'upstreams' }, h('h2', {}, 'Upstreams'), facts(upstreams.map(up => [up.DestinationName, `at ${up.LocalBindAddress || '127.0.0.1'}:${up.LocalBindPort}`]))),
      exposed.length > 0 && h('section', { id: 'exposed-paths' }, h('h2', {}, 'Exposed paths'), facts(exposed.map(each => [each.Path, `port ${each.ListenerPort}, to ${each.LocalPathPort}`]))),
      !peer && h('section', {}, h('h2', {}, 'Removal'), removal())));
    // Scroll only once, so that later updates do not move the viewport.
    if (part) document.getElementById(part)?.scrollIntoView();
    part = '';
  }

  /** A live agent would register its instance again. */
  function removal() {
    const serf = item.Checks.find(check => check.CheckID === 'serfHealth');
    if (serf?.Status === 'passing') return [h('p', { class: 'soft' }, `The agent on ${node} keeps this instance registered. Remove it there:`), h('pre', { class: 'command' }, shell`consul-fast services deregister -id=${id}`)];
    return [
      h('p', { class: 'soft' }, serf ? `The agent on ${node} is not responding.` : `No agent manages ${node}.`, ' The instance stays in the catalog until it is removed.'),
      h('button', { onclick: remove, ...removing() }, 'Remove')];
  }

  /** Write permission on the node is also sufficient. */
  function removing() {
    const service = writing(dc, 'service', name);
    return service.disabled ? { ...writing(dc, 'node', node), title: service.title } : service;
  }

  async function remove() {
    const before = { ...item };
    if (!await confirm({ title: `Remove ${id} on ${node}?`, words: `Clients in ${dc} will no longer discover it.`, action: 'Remove' })) return;
    try {
      // Only a list of checks has their credentials, which an undo must restore.
      before.Checks = (await call(`health/node/${path(node)}`, { query: { dc } })).data;
      await call('catalog/deregister', { method: 'PUT', body: JSON.stringify({ Datacenter: dc, Node: node, ServiceID: id }) });
    } catch (problem) {
      return failed(problem, `${id} was not removed`);
    }
    changed(`Removed ${id} on ${node}`, () => register(before));
    if (!signal.aborted) go(link(dc, 'services', name), { replace: true });
  }

  /** Does not overwrite an instance that has registered since. */
  async function register({ Node, Service, Checks }) {
    if (Object.hasOwn((await call(`catalog/node/${path(node)}`, { query: { dc } })).data?.Services ?? {}, id)) return false;
    const body = { Datacenter: dc, ID: Node.ID, Node: Node.Node, Address: Node.Address, TaggedAddresses: Node.TaggedAddresses, NodeMeta: Node.Meta, SkipNodeUpdate: true, Service, Checks: Checks.filter(check => check.ServiceID === Service.ID) };
    await call('catalog/register', { method: 'PUT', body: JSON.stringify(body) });
    return true;
  }

  draw();
  onPulse(draw, signal);
  onRights(draw, signal);
  watchService({
    dc, name, peer, signal,
    onData({ instances }) {
      item = instances.find(each => each.Node.Node === node && each.Service.ID === id) ?? null;
      found = true;
      fault = null;
      draw();
      outages.refresh(!peer && item && [...item.Checks, ...item.sidecarChecks].some(isFailing));
    },
    onFault(now) { if (!item) { fault = now; draw(); } },
  });
}
