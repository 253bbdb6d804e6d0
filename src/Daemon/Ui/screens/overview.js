// The cluster overview: health, leader, replication lag and activity.
import { h, render } from '../core/view.js';
import { call, settings } from '../core/api.js';
import { lookAt } from '../core/cluster.js';
import { sleep, watch } from '../core/watch.js';
import { go, link } from '../core/place.js';
import { onPulse } from '../core/pulse.js';
import { bytes, count, duration, list, many } from '../core/words.js';
import { sign, worst } from '../parts/health.js';
import { notice } from '../parts/notice.js';
import '../parts/line-plot.js';
import '../parts/dot-field.js';

const every = 10_000;
/** Charts are the main cost of an idle tab. A new sample matters less in a longer span, so they refresh every tenth of the span, up to this limit. */
const longestPlotRest = 60_000;
const states = ['critical', 'warning', 'passing'];

export function show(host, { dc, signal }) {
  let all = null, tally = {}, trouble = null, cluster = null, history = [], plotted = null, plotsDue = 0, resting = new AbortController();

  function draw() {
    if (!cluster) return render(host, notice('loading'));
    const { servers, members, gone, self } = cluster, [title, help, bad] = sentence(cluster);
    if (!servers.length && cluster.fault) return render(host, notice(cluster.fault.kind, cluster.fault.message, { needs: 'operator:read' }));
    render(host, h('div', { class: 'page' },
      h('h1', { class: bad && 'trouble' }, title),
      h('p', { class: 'soft lead' }, help),
      h('section', {}, h('h2', {}, 'Services'), services()),
      h('section', {}, h('h2', {}, 'Servers'), table(servers)),
      self && h('section', {}, h('h2', {}, `Raft state on ${settings.node}`), h('p', { class: 'soft' }, `${self.state}, term ${self.term}, last entry ${self.last_log_index}, applied ${self.applied_index}, last contact with a leader ${self.last_contact === 'never' ? 'never' : `${duration(self.last_contact)} ago`}.`)),
      plotted && h('section', { class: 'plots' }, plotted),
      members && h('p', { class: 'soft' }, `${many(members.length, 'member')} in the gossip pool${gone.length ? `, ${count(gone.length)} of them failed: ${list(gone.map(member => member.Name))}` : ', all alive'}.`)));
  }

  function services() {
    if (!all) return trouble && h('p', { class: 'soft' }, trouble.kind === 'denied' ? 'Your token cannot read services: it needs service:read and node:read.' : trouble.message);
    if (!all.length) return h('p', { class: 'soft' }, 'None registered yet.');
    const number = state => tally[state]?.length ?? 0;
    return [
      h('p', { class: 'tally' }, states.map(state => h('a', { href: `${link(dc, 'services')}?status=${state}` }, sign(state, ''), h('b', {}, count(number(state))), ` ${state}`))),
      h('dot-field', { role: 'img', 'aria-label': `${many(all.length, 'service')}: ${states.map(state => `${number(state)} ${state}`).join(', ')}`, items: all, open: item => go(link(dc, 'services', item.Name)) })];
  }

  const plot = (label, points, write, names = []) => h('line-plot', { label, write, names, points });
  const plots = () => [
    plot(`Requests per second on ${settings.node}`, history.map(point => [point.Time, point.Requests]), value => value < 10 ? value.toFixed(1) : count(Math.round(value))),
    plot('Response time', history.map(point => [point.Time, point.P50 ?? null, point.P99 ?? null]), value => value < 0.1 ? '< 0.1\u2009ms' : `${value.toFixed(value < 10 ? 1 : 0)}\u2009ms`, ['p50 ', 'p99 ']),
    history.at(-1).LogIndex > 0 && plot('Log entries per second', history.slice(1).map((point, place) => [point.Time, Math.max(0, point.LogIndex - history[place].LogIndex) / (point.Time - history[place].Time) * 1000]), value => value < 10 ? value.toFixed(1) : count(Math.round(value))),
    plot('Memory', history.map(point => [point.Time, point.Memory]), bytes),
    plot('Failing checks', history.map(point => [point.Time, point.ChecksCritical + point.ChecksWarning]), count),
  ];

  async function refresh() {
    while (!signal.aborted) {
      resting = new AbortController();
      if (!document.hidden) {
        const [now, past] = await Promise.all([lookAt(dc, signal, cluster ?? {}), Date.now() >= plotsDue && call('internal/ui/history', { signal }).catch(() => null)]);
        if (signal.aborted) return;
        cluster = now;
        if (past) {
          history = past.data;
          plotted = history.length > 1 && plots();
          plotsDue = Date.now() + Math.min(longestPlotRest, history.length * every / 10);
        }
        draw();
      }
      await sleep(every, resting.signal);
    }
  }

  const wake = () => resting.abort();
  signal.addEventListener('abort', wake);
  document.addEventListener('visibilitychange', wake, { signal });
  onPulse(wake, signal);
  draw();
  refresh().catch(fault => { if (!signal.aborted) throw fault; });
  watch('internal/ui/services', {
    query: { dc, summary: '' }, signal,
    onData(data) {
      all = data.filter(item => item.Kind !== 'connect-proxy').map(item => ({ Name: item.Name, state: worst(item) }));
      tally = Object.groupBy(all, item => item.state);
      draw();
    },
    onFault(fault) { if (!all) { trouble = fault; draw(); } },
  });
}

function table(servers) {
  const behind = server => server.missing ? h('b', {}, 'not responding') : server.behind === null ? '–' : server.behind ? h('b', {}, many(server.behind, 'entry', 'entries')) : h('span', { class: 'soft' }, 'up to date');
  return h('table', {},
    h('thead', {}, h('tr', {}, ['Name', 'Role', 'Behind the leader', 'Last contact', 'Version'].map(title => h('th', { scope: 'col' }, title)))),
    h('tbody', {}, servers.map(server => h('tr', { key: server.name },
      h('th', { scope: 'row' }, sign(server.health, { passing: 'healthy', critical: 'unhealthy', unknown: 'unknown' }[server.health]), server.name),
      h('td', {}, server.led ? 'last leader' : server.leads ? h('b', {}, 'leader') : server.role),
      h('td', {}, behind(server)),
      h('td', {}, server.contact === null ? '–' : duration(server.contact)),
      h('td', {}, server.version)))));
}

/** Returns [headline, explanation, whether the cluster is unhealthy]. */
function sentence({ fault, servers, state }) {
  const leader = servers.find(server => server.leads), missing = servers.filter(server => server.missing).map(server => server.name);
  const silent = missing.length && `${list(missing)} ${missing.length > 1 ? 'are' : 'is'} not responding.`;
  if (fault?.kind === 'leaderless') return ['The cluster has no leader: writes are unavailable', silent ? `${silent} Bring back enough servers for a quorum.` : 'The servers are up but have not elected a leader yet.', true];
  if (fault?.kind === 'denied') return [leader ? `${leader.name} is the leader` : 'The cluster', `${silent || ''} Server health requires operator:read.`, !!missing.length];
  if (fault) return ['The agent is not responding', 'What you see may be out of date.', true];
  if (!leader) return ['The cluster has no leader', silent || '', true];
  const ill = servers.filter(server => server.health === 'critical').map(server => server.name);
  const spare = state.FailureTolerance ? `The cluster can lose ${many(state.FailureTolerance, 'server')} and keep quorum.` : servers.length > 1 ? 'The cluster cannot lose a server without losing quorum.' : 'A single server has no failure tolerance.';
  return ill.length
    ? [`${list(ill)} ${ill.length > 1 ? 'are' : 'is'} unhealthy; ${leader.name} is the leader`, spare, true]
    : [servers.length > 1 ? `${leader.name} is the leader, all ${servers.length} servers are healthy` : `${leader.name} is the leader and is healthy`, spare, false];
}
