// An API gateway's listeners and routes, with the status conditions that the leader wrote.
import { h } from '../core/view.js';
import { call } from '../core/api.js';
import { link } from '../core/place.js';
import { may, onRights } from '../core/rights.js';
import { turns } from '../core/turns.js';
import { watch } from '../core/watch.js';
import { sign } from '../parts/health.js';
import { empty, notice } from '../parts/notice.js';
import { requests } from '../parts/rule.js';

const isProblem = ({ Type, Status }) => Status === (Type === 'Conflicted' ? 'True' : 'False');
const conditionsOf = entry => entry.Status?.Conditions ?? [];
const capital = word => word[0].toUpperCase() + word.slice(1);

/** Describes a route's match in the words of a service router's. */
function describe({ Path, Method, Headers, Query }) {
  const values = all => all?.map(each => ({ Name: each.Name, [capital(each.Match)]: each.Match === 'present' || each.Value }));
  return requests({ [`Path${capital(Path.Match)}`]: Path.Value, Methods: Method ? [Method] : null, Header: values(Headers), QueryParam: values(Query) });
}

export function apiGateway({ dc, name, signal, draw }) {
  let gateway, routes = null, fault = null;
  const turn = turns();

  function view() {
    if (!routes) return fault ? notice(fault.kind, fault.message, { needs: `service:read on "${name}"` }) : notice('loading');
    if (!gateway) return empty('This gateway has no api-gateway config entry', 'consul-fast config write gateway.hcl');
    return h('section', { key: 'routes', class: 'part api-gateway', tabindex: 0, 'aria-label': 'Listeners and routes' },
      fault && notice(fault.kind, fault.message),
      !conditionsOf(gateway).length && h('p', { class: 'soft' }, 'The leader has not written a status yet. Statuses need state level 3.'),
      h('h2', {}, 'Listeners'), h('ul', { class: 'checks-list' }, gateway.Listeners.map(listener)),
      h('h2', {}, 'Routes'),
      routes.length ? h('ul', { class: 'checks-list' }, routes.map(route))
        : h('p', { class: 'soft' }, may(dc, 'read', 'mesh') ? 'No route names this gateway as a parent.' : 'Your token cannot read routes. Requires mesh:read.'));
  }

  /** @param words the status without and with a problem */
  function item(title, facts, conditions, words, ...details) {
    const problems = conditions.filter(isProblem), state = !conditions.length ? 'unknown' : problems.length ? 'critical' : 'passing';
    return h('li', {},
      h('h3', {}, sign(state, ''), title, conditions.length > 0 && h('span', { class: problems.length ? 'status down' : 'status' }, words[Math.sign(problems.length)])),
      h('p', { class: 'soft' }, facts.filter(Boolean).join(' · ')),
      problems.map(each => h('p', {}, h('b', {}, each.Reason), `: ${each.Message}`)), details);
  }

  const listener = ({ Name, Protocol, Port, Hostname, TLS }) => item(Name,
    [`${Protocol} on port ${Port}`, Hostname, TLS.Certificates?.length && `TLS with ${TLS.Certificates.map(each => each.Name).join(', ')}`],
    conditionsOf(gateway).filter(each => each.Resource?.SectionName === Name), ['Valid', 'Closed']);

  function route(entry) {
    // A rejected route fails to bind to every parent, which adds nothing to the reason.
    const own = conditionsOf(entry).filter(each => each.Type === 'Accepted' || each.Resource?.Name === name);
    const rejected = own.filter(each => each.Type === 'Accepted' && isProblem(each));
    const listeners = entry.Parents.filter(parent => parent.Name === name).map(parent => parent.SectionName || 'all listeners');
    return item(entry.Name, [`${entry.Kind} on ${listeners.join(', ')}`, entry.Hostnames?.join(', ')], rejected.length ? rejected : own,
      ['Bound', rejected.length ? 'Not accepted' : own.some(each => each.Type === 'Bound' && !isProblem(each)) ? 'Partly bound' : 'Not bound'],
      (entry.Kind === 'tcp-route' ? [entry] : entry.Rules ?? []).map(rule));
  }

  function rule({ Matches, Services }) {
    const all = Services ?? [], total = all.reduce((sum, each) => sum + each.Weight, 0);
    return h('p', {}, Matches?.length ? Matches.map(describe).join(' or ') : 'everything', all.length ? ' → ' : ' → status 500',
      all.map((each, at) => [at > 0 && ', ', h('a', { href: link(dc, 'services', each.Name) }, each.Name), all.length > 1 && ` ${Math.round(100 * (total ? each.Weight / total : 1 / all.length))} %`]));
  }

  onRights(draw, signal);
  // A change to a route does not end this query, but raises the index that all config entries share, so the wait is short.
  watch('config/api-gateway', {
    query: { dc }, signal, wait: '2s',
    async onData(gateways) {
      const isLatest = turn();
      const lists = await Promise.all(['http-route', 'tcp-route'].map(kind => call(`config/${kind}`, { query: { dc, stale: '' }, signal }))).catch(error => error);
      if (signal.aborted || !isLatest()) return;
      fault = Array.isArray(lists) ? null : lists;
      gateway = gateways.find(each => each.Name === name);
      if (!fault) routes = lists.flatMap(list => list.data).filter(each => each.Parents?.some(parent => parent.Name === name));
      draw();
    },
    onFault(now) { if (!routes) { fault = now; draw(); } },
  });
  return { view };
}
