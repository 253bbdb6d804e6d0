// The overview: outages first, then the services, the servers and this agent's activity.
import { h, render } from '../core/view.js';
import { call, settings } from '../core/api.js';
import { alive, hasFailed, loadCluster, productOf } from '../core/cluster.js';
import { doctorFindings } from '../core/findings.js';
import { outageTimes } from '../core/outages.js';
import { poll, watch } from '../core/watch.js';
import { go, link } from '../core/place.js';
import { headlineOf, nodeProblems, serverProblems, serviceProblem } from '../core/problems.js';
import { onPulse } from '../core/pulse.js';
import { may, onRights } from '../core/rights.js';
import { healthOf } from '../core/service-health.js';
import { token } from '../core/session.js';
import { bytes, count, dateTime, duration, list, many, short, since, time } from '../core/words.js';
import { sign } from '../parts/health.js';
import { notice } from '../parts/notice.js';
import { signInForm } from '../parts/sign-in-form.js';
import '../parts/line-plot.js';
import '../parts/dot-field.js';

const refreshInterval = 10_000;
/** Charts are the main cost of an idle tab. A new sample matters less in a longer span, so they refresh every tenth of the span, up to this limit. */
const longestChartInterval = 60_000;
const mostListed = { down: 10, degraded: 5, nodes: 3, findings: 5 };
/** Fewer services than this are easier to read as counts than as dots. */
const fewestDots = 30;
const statuses = [['down', 'critical'], ['degraded', 'warning'], ['healthy', 'passing']];

export function show(host, { dc, signal }) {
  let services = null, servicesError = null, byStatus = {}, cluster = null, charts = null, chartsDue = 0, nodeChecks = null;
  const outages = outageTimes({ dc, signal, draw }), findings = doctorFindings({ dc, signal, draw }), signIn = signInForm({ draw });

  function draw() {
    if (!cluster) return render(host, notice('loading'));
    const { servers, replication, peerings, error, localRaft } = cluster;
    if (!servers.length && error && !services?.length) {
      return render(host, error.kind === 'denied' && settings.acl && !token() ? signIn.view() : notice(error.kind, error.message, { needs: 'operator:read' }));
    }
    // Without a leader, the service list may take seconds to fail.
    if (!services && !servicesError && !error) return render(host, notice('loading'));
    const problems = findProblems(), headline = headlineOf(cluster, problems);
    render(host, h('div', { class: 'page' },
      h('header', {},
        h('h1', { class: (problems.down.length > 0 || [problems.ofServers[0], problems.ofDoctor[0]].some(problem => problem?.state === 'critical')) && 'trouble' }, headline || calmHeadline()),
        headline && problemList(problems)),
      h('section', {}, h('h2', {}, 'Services'), serviceCounts()),
      h('section', {}, h('h2', {}, 'Servers'), h('p', { class: 'soft summary' }, serverSummary(cluster)), servers.length > 0 && serverTable(servers), agentSummary(cluster)),
      replication.length > 0 && h('section', {}, h('h2', {}, 'KV replication'), replicationTable(replication)),
      peerings.length > 0 && h('section', {}, h('h2', {}, 'Peerings'), peeringTable(peerings)),
      localRaft && h('section', {}, h('h2', {}, `Raft state on ${settings.node}`), h('p', { class: 'soft' }, `${localRaft.state}, term ${localRaft.term}, last entry ${localRaft.last_log_index}, applied ${localRaft.applied_index}.`)),
      charts && h('section', {}, h('h2', {}, `Activity on ${settings.node}`), h('div', { class: 'plots' }, charts)),
      !cluster.isLocal && h('p', { class: 'soft' }, `Activity charts and outage times for ${dc} are available in the web UI of its own servers.`)));
  }

  function findProblems() {
    const ofServers = serverProblems(dc, cluster, outages);
    // The servers register the service "consul", whose failures `ofServers` already reports.
    const [down, degraded] = ['down', 'degraded'].map(status => (byStatus[status] ?? []).filter(service => service.Name !== 'consul' || !ofServers.length));
    return { ofDoctor: findings.list, ofServers, down, degraded, ofNodes: nodeProblems(dc, cluster, [...down, ...degraded], nodeChecks ?? [], outages) };
  }

  /** Claims no more than the token can see. */
  function calmHeadline() {
    if (!services) return 'Service health is unknown';
    if (!nodeChecks) return 'Node health is unknown';
    return cluster.error || !may(dc, 'read', 'service') || !may(dc, 'read', 'node') ? 'No outages visible to this token' : 'No outages';
  }

  function problemList({ ofDoctor, ofServers, down, degraded, ofNodes }) {
    const limited = (all, most, toProblem, href, label) => [
      all.slice(0, most).map(toProblem).map(problemRow), all.length > most && h('li', { class: 'more' }, h('a', { href }, `${count(all.length - most)} more ${label}`))];
    const ofServices = (all, status) => limited(all, mostListed[status], service => serviceProblem(dc, service, outages), `${link(dc, 'services')}?status=${status}`, status);
    const { critical = [], warning = [] } = Object.groupBy(ofDoctor.slice(0, mostListed.findings), finding => finding.state), unlisted = ofDoctor.length - mostListed.findings;
    // A critical finding, such as an expired CA, can be the cause of everything else.
    return h('ul', { class: 'problems', 'aria-label': 'Problems' },
      critical.map(problemRow), ofServers.map(problemRow), ofServices(down, 'down'), limited(ofNodes, mostListed.nodes, problem => problem, link(dc, 'nodes'), 'failing nodes'), ofServices(degraded, 'degraded'),
      warning.map(problemRow), unlisted > 0 && problemRow({ state: ofDoctor[mostListed.findings].state, title: many(unlisted, 'more finding'), command: 'consul-fast doctor' }));
  }

  function serviceCounts() {
    if (!services) return servicesError && h('p', { class: 'soft' }, servicesError.kind === 'denied' ? 'Your token cannot read services: it needs service:read and node:read.' : servicesError.message);
    if (!services.length) return h('p', { class: 'soft' }, may(dc, 'read', 'service') ? 'None registered yet.' : 'Your token cannot read any service.');
    const number = status => byStatus[status]?.length ?? 0;
    return [
      h('p', { class: 'tally' },
        statuses.map(([status, state]) => h('a', { href: `${link(dc, 'services')}?status=${status}` }, sign(number(status) ? state : 'unknown', ''), h('b', {}, count(number(status))), ` ${status}`)),
        number('unchecked') > 0 && h('a', { href: `${link(dc, 'services')}?status=unchecked` }, sign('unknown', ''), h('b', {}, count(number('unchecked'))), ' without checks')),
      services.length >= fewestDots && h('dot-field', {
        role: 'img', 'aria-label': `${many(services.length, 'service')}: ${statuses.map(([status]) => `${number(status)} ${status}`).join(', ')}`,
        items: services, describe: service => `${service.Name}, ${service.status}`, open: service => go(link(dc, 'services', service.Name)),
      })];
  }

  async function refresh() {
    // The history describes the agent that serves the UI, so it says nothing about another datacenter.
    const needsHistory = dc === settings.datacenter && Date.now() >= chartsDue, optional = (at, query) => call(at, { query, signal }).catch(() => null);
    // The failure of a node without services does not change the service list.
    const [current, critical, history] = await Promise.all([
      loadCluster(dc, signal, cluster ?? {}), optional('health/state/critical', { dc, stale: '', filter: 'ServiceID == ""' }), needsHistory && optional('internal/ui/history')]);
    if (signal.aborted) return;
    cluster = current;
    nodeChecks = critical?.data;
    if (history) {
      charts = history.data.length > 1 && chartsOf(history.data);
      chartsDue = Date.now() + Math.min(longestChartInterval, history.data.length * refreshInterval / 10);
    }
    draw();
    if (cluster.error?.kind !== 'denied') findings.refresh();
    if (nodeChecks?.length || [...cluster.members.values()].some(hasFailed)) outages.refresh(true);
  }

  const wake = poll(refresh, signal, refreshInterval);
  /** Describes what the service list says about the servers and the failed nodes. */
  const nodeFacts = () => JSON.stringify([services.find(service => service.Name === 'consul'), [...new Set(services.flatMap(service => service.Failing?.FailedNodes ?? []))]]);
  onPulse(draw, signal);
  onRights(draw, signal);
  draw();
  watch('internal/ui/services', {
    query: { dc, summary: '' }, signal,
    onData(data) {
      const before = services && nodeFacts();
      services = data.filter(service => service.Kind !== 'connect-proxy').map(service => Object.assign(service, healthOf(service)));
      byStatus = Object.groupBy(services, service => service.status);
      byStatus.degraded?.sort((a, b) => a.healthyShare - b.healthyShare);
      if (before && before !== nodeFacts()) wake();
      draw();
      outages.refresh(byStatus.down || byStatus.degraded || nodeChecks?.length);
    },
    onFault(error) { if (!services) { servicesError = error; draw(); } },
  });
}

const problemRow = ({ state, title, detail, command, start, href }) => h('li', {},
  sign(state), href ? h('a', { href }, title) : h('b', {}, title), h('div', { class: 'detail' }, detail, command && h('pre', { class: 'command' }, command)), h('span', { class: 'since' }, since(start)));

function chartsOf(history) {
  const chart = (label, valuesOf, options) => h('line-plot', { label, write: value => short(value, ''), points: history.map((sample, at) => [sample.Time, ...valuesOf(sample, history[at - 1])]), ...options });
  const isServer = history.at(-1).LogIndex > 0;
  return [
    chart('HTTP requests per second', sample => [sample.Requests]),
    chart('Response time', sample => [sample.P50 ?? null, sample.P99 ?? null], { write: value => value < 1000 ? short(value, 'ms') : short(value / 1000, 's'), names: ['p50 ', 'p99 '] }),
    isServer && chart('Raft log entries per second', (sample, previous) => [previous ? Math.max(0, sample.LogIndex - previous.LogIndex) / (sample.Time - previous.Time) * 1000 : null]),
    chart('Memory', sample => [sample.Memory], { write: value => bytes(value).replace('.0', ''), unit: 1024 * 1024 }),
    chart(isServer ? 'Failing checks in the datacenter' : 'Failing checks on this agent', sample => [sample.ChecksCritical + sample.ChecksWarning], { lowestTop: 2 }),
  ];
}

function serverSummary({ error, voters, expected, size, tolerance }) {
  const leader = voters.find(server => server.isLeader)?.name, healthy = voters.filter(server => server.health === 'passing').length, total = Math.max(size, expected);
  const spare = tolerance ? ` The cluster can lose ${many(tolerance, 'server')} and keep quorum.` : '';
  if (error?.kind === 'denied') return `${leader ? `${leader} is the leader. ` : ''}Server health requires operator:read.${spare}`;
  if (error || !leader) return 'The health of the servers is unknown until a leader responds.';
  if (total === 1) return `${leader} is the leader${healthy ? ' and is healthy' : ''}. A single server has no failure tolerance.`;
  return `${leader} is the leader, and ${healthy} of ${total} servers are healthy.${spare}`;
}

function serverTable(servers) {
  const replication = ({ isRemoved, isMissing, behind }) => isRemoved ? '–' : isMissing ? h('b', {}, 'not responding') : behind === null ? '–' : behind ? `${many(behind, 'entry', 'entries')} behind` : 'up to date';
  return h('table', { class: 'servers' },
    h('thead', {}, h('tr', {}, ['Name', 'Role', 'Replication', 'Last contact', 'Version'].map(title => h('th', { scope: 'col' }, title)))),
    h('tbody', {}, servers.map(server => h('tr', { key: server.name },
      h('th', { scope: 'row' }, sign(server.health, { passing: 'healthy', critical: 'unhealthy', unknown: 'unknown' }[server.health]), server.name),
      h('td', {}, server.isLeader ? h('b', {}, 'leader') : server.role),
      h('td', {}, replication(server)),
      h('td', {}, server.contact === null ? '–' : duration(server.contact)),
      h('td', { title: server.product }, server.product ?? '–')))));
}

function replicationTable(rules) {
  const statusOf = rule => rule.Error ? ['critical', rule.Error]
    : rule.RetainedKeys ? ['warning', `${many(rule.RetainedKeys, 'key')} retained: ${rule.RetainedReason}`]
    : rule.ReplicatedIndex ? ['passing', `at index ${count(rule.ReplicatedIndex)}`] : ['unknown', 'starting'];
  const row = (rule, [state, status]) => h('tr', {},
    h('th', { scope: 'row' }, sign(state), rule.DestinationPrefix || 'all keys'),
    h('td', {}, `${rule.Prefix || 'all keys'} in ${rule.SourceDatacenter}`),
    h('td', {}, rule.LagSeconds ? time(rule.LagSeconds * 1000) : 'none'),
    h('td', {}, status));
  return h('table', { class: 'replication' },
    h('thead', {}, h('tr', {}, ['Prefix', 'Source', 'Lag', 'Status'].map(title => h('th', { scope: 'col' }, title)))),
    h('tbody', {}, rules.map(rule => row(rule, statusOf(rule)))));
}

function peeringTable(peerings) {
  const problemsOf = peering => [peering.Problem, ...peering.ResourceErrors, peering.Throttled && 'imports exceed the rate limit'].filter(Boolean);
  const healthOfPeering = peering => !peering.Established ? 'unknown' : !peering.Healthy ? 'critical' : problemsOf(peering).length ? 'warning' : 'passing';
  const row = peering => h('tr', { key: peering.ID },
    h('th', { scope: 'row' }, sign(healthOfPeering(peering)), peering.Name),
    h('td', {}, peering.State.toLowerCase(), problemsOf(peering).slice(0, mostListed.findings).map(problem => h('div', { class: 'soft' }, problem))),
    h('td', {}, count(peering.ImportedServices)),
    h('td', {}, count(peering.ExportedServices)),
    h('td', {}, peering.LastError || 'none', peering.LastErrorTime && h('div', { class: 'soft' }, dateTime(peering.LastErrorTime))));
  return h('table', { class: 'peerings' },
    h('thead', {}, h('tr', {}, ['Peer', 'State', 'Imported services', 'Exported services', 'Last error'].map(title => h('th', { scope: 'col' }, title)))),
    h('tbody', {}, peerings.map(row)));
}

/** Another datacenter's gossip pool shows only its servers, so it has no summary. */
function agentSummary({ members, isLocal }) {
  if (!isLocal || !members.size) return null;
  const all = [...members.values()], running = all.filter(member => member.Status === alive), failed = all.filter(hasFailed).map(member => member.Name);
  const products = Object.entries(Object.groupBy(running, productOf)).map(([product, agents]) => agents.length === running.length ? product : `${count(agents.length)} on ${product}`);
  return h('p', { class: 'soft agents' }, `${many(running.length, 'agent')} running: ${list(products)}.`, failed.length > 0 && ` Not responding: ${list(failed)}.`);
}
