// A service's downstreams and upstreams in the service mesh, connected by lines that show whether intentions allow the traffic.
import { h } from '../core/view.js';
import { call, path } from '../core/api.js';
import { applyingTo, intentionLink, linkTo } from '../core/intentions.js';
import { link } from '../core/place.js';
import { addInstanceCounts, healthOf, healthyCount, statusNames } from '../core/service-health.js';
import { turns } from '../core/turns.js';
import { watch } from '../core/watch.js';
import { count } from '../core/words.js';
import { sign } from '../parts/health.js';
import { notice } from '../parts/notice.js';
import { badge } from '../parts/rule.js';
import { traffic } from './service-traffic.js';

const most = 200;
const reasons = { 'default-allow': 'by default', 'wildcard-intention': 'by a wildcard intention', 'specific-intention': 'by an intention', 'routing-config': 'via routing configuration' };
const actionOf = ({ Intention: { Allowed, HasPermissions } }) => HasPermissions ? 'app-aware' : Allowed ? 'allow' : 'deny';

/** Draws one curve from each card to the middle of the opposite edge. The cards have equal heights, so the curves need no measuring. */
const lines = (peers, isUpstream) => h('svg', { class: 'lines', viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' }, peers.map((peer, at) => {
  const y = (at + 0.5) / peers.length * 100, [from, to] = isUpstream ? [50, y] : [y, 50];
  return h('path', { class: actionOf(peer), d: `M0 ${from}C50 ${from} 50 ${to} 100 ${to}` });
}));

export function topology({ dc, name, kind, signal, draw }) {
  let found = null, fault = null;
  const flow = traffic({ dc, name, signal, draw }), turn = turns();

  function view() {
    if (!found) return fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : notice('loading');
    return h('section', { key: 'topology', class: 'part topology' },
      side('Downstreams', other => [other, name]),
      h('div', { class: found.Downstreams.some(peer => actionOf(peer) !== 'deny') ? 'centre reached' : 'centre' }, h('b', {}, name), h('span', { class: 'soft' }, found.Protocol)),
      side('Upstreams', other => [name, other]),
      found.FilteredByACLs && h('p', { class: 'soft' }, 'Some services are hidden by ACLs.'),
      found.peerError && h('p', { class: 'soft' }, `Callers from cluster peers are unknown: ${found.peerError.message}`),
      flow.view());
  }

  /** Denied connections come last. */
  function side(title, endsOf) {
    const all = found[title], peers = all.toSorted((a, b) => (actionOf(a) === 'deny') - (actionOf(b) === 'deny')).slice(0, most), kind = title.toLowerCase();
    return [
      h('h2', { class: kind }, title, all.length > most && h('span', { class: 'soft' }, ` (${most} of ${count(all.length)})`)),
      h('div', { class: `peers ${kind}` }, peers.length
        ? [h('ul', {}, peers.map(peer => peer.rule ? peerSource(peer) : h('li', { key: `${peer.Datacenter} ${peer.Name}`, class: actionOf(peer) }, card(peer, endsOf(peer.Name)), flow.of(title, peer)))), lines(peers, title === 'Upstreams')]
        : h('p', { class: 'soft' }, `No known ${kind}.`))];
  }

  function card(peer, [source, destination]) {
    const action = actionOf(peer), { HasExact } = peer.Intention;
    const rule = HasExact ? intentionLink(dc, source, destination) : `${link(dc, 'intentions', 'create')}?${new URLSearchParams({ source, destination, action: action === 'deny' ? 'allow' : 'deny' })}`;
    return [
      h('p', {}, sign(peer.state, statusNames[peer.status]), h('a', { class: 'name', href: link(peer.Datacenter || dc, 'services', peer.Name) }, peer.Name),
        h('span', { class: 'soft' }, [peer.Datacenter && peer.Datacenter !== dc && `in ${peer.Datacenter}`, healthyCount(peer)].filter(Boolean).join(', '))),
      h('p', {}, badge(action), action !== 'deny' && h('span', { class: 'soft' }, reasons[peer.Source]), h('a', { class: 'soft', href: rule }, HasExact ? 'Edit intention' : 'Add intention')),
    ];
  }

  const peerSource = ({ rule, ...source }) => h('li', { key: linkTo(dc, rule), class: actionOf(source) },
    h('p', {}, h('span', { class: 'name' }, rule.SourceName === '*' ? 'Any other service' : rule.SourceName), h('span', { class: 'soft' }, `from peer ${rule.SourcePeer}`)),
    h('p', {}, badge(actionOf(source)), h('a', { class: 'soft', href: linkTo(dc, rule) }, 'View intention')));

  /** The topology has only local services, so the callers from cluster peers come from the intentions. No intention targets a gateway. */
  async function addPeerSources(data) {
    if (kind) return;
    const filter = `DestinationName == ${JSON.stringify(name)} or DestinationName == "*"`;
    const reply = await call('connect/intentions', { query: { dc, filter, stale: '' }, signal }).catch(error => { data.peerError = error; });
    const rules = applyingTo(reply?.data ?? [], name, 'destination').filter(rule => rule.SourcePeer && !rule.isOverridden);
    data.Downstreams.push(...rules.map(rule => ({ rule, Intention: { Allowed: rule.Action === 'allow', HasPermissions: rule.Permissions?.length > 0 } })));
  }

  watch(`internal/ui/service-topology/${path(name)}`, {
    query: { dc, kind }, signal,
    async onData(data) {
      const isLatest = turn(), peers = [...data.Downstreams, ...data.Upstreams];
      await Promise.all([addInstanceCounts(dc, peers, signal), addPeerSources(data)]);
      if (signal.aborted || !isLatest()) return;
      for (const peer of peers) Object.assign(peer, healthOf(peer));
      found = data;
      fault = null;
      flow.speaks(data.Protocol);
      draw();
    },
    onFault(now) { if (!found) { fault = now; draw(); } },
  });
  return { view };
}
