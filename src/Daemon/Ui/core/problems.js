// Turns the state of the servers and services into the overview's headline and list of problems.
import { hasFailed } from './cluster.js';
import { link } from './place.js';
import { pulse } from './pulse.js';
import { causeOf, healthyCount, isMaintenance, sharedNodes } from './service-health.js';
import { count, list, many } from './words.js';

const namesOf = servers => servers.map(server => server.name);
const subject = (names, one, several) => `${list(names)} ${names.length > 1 ? several : one}`;
const serversAre = number => number > 1 ? `${number} servers are` : '1 server is';

/** Returns [{state, title, detail, start, href, headline}], worst first. `headline` is the problem's wording within a sentence. */
export function serverProblems(dc, { error, servers, voters, expected, size, tolerance }, outages) {
  const missing = namesOf(servers.filter(server => server.isMissing && !server.isRemoved)), removed = namesOf(servers.filter(server => server.isRemoved));
  if (error?.kind === 'leaderless') {
    const absent = [...missing, ...size < expected ? removed : []];
    const detail = absent.length ? `${subject(absent, 'is', 'are')} not responding. Bring back enough servers for a quorum.` : 'Check that the servers are running and can reach each other.';
    return [{ state: 'critical', title: 'No leader', detail: `${detail} The rest of this page may be out of date.`, start: pulse.since && { time: pulse.since } }];
  }
  if (error && error.kind !== 'denied') return [{ state: 'critical', title: 'Server health is unknown', headline: 'server health is unknown', detail: `${error.message} What you see may be out of date.` }];
  const unhealthy = servers.filter(server => server.health === 'critical');
  const removal = removed.length ? `${subject(removed, 'has left or was', 'have left or were')} removed by autopilot.` : '';
  return [
    tolerance === 0 && Math.max(size, expected, voters.length) > 1
      && { state: 'critical', title: 'No failure tolerance', headline: 'the cluster has no failure tolerance', detail: 'If one more server fails, the cluster loses quorum and rejects writes.' },
    size < expected && { state: 'critical', title: `Only ${size} of ${expected} expected servers`, headline: `${serversAre(expected - size)} missing`, detail: removal || `The servers set bootstrap_expect to ${expected}.` },
    // Exactly the expected number means that the removed servers were replaced.
    size > expected && removed.length > 0 && { state: 'warning', title: `${many(removed.length, 'server')} removed`, headline: `${serversAre(removed.length)} no longer in the cluster`, detail: removal },
    ...unhealthy.map(({ name, isMissing }) => ({
      state: 'critical', title: `Server ${name} is ${isMissing ? 'not responding' : 'unhealthy'}`, headline: `${serversAre(unhealthy.length)} unhealthy`, href: link(dc, 'nodes', name),
      detail: isMissing ? '' : 'Autopilot reports that it is behind the leader or has lost contact.', start: outages.ofNode(name),
    })),
  ].filter(Boolean);
}

export const serviceProblem = (dc, service, outages) => ({
  state: service.state, title: `${service.Name} is ${service.status}`, href: link(dc, 'services', service.Name),
  detail: [healthyCount(service), causeOf(service)].filter(Boolean).join('; '), start: outages.ofService(service.Name, service.status),
});

/**
 * Returns the nodes that make services fail, followed by the other nodes that are not responding or have a critical check.
 * @param nodeChecks the critical checks that belong to no service
 */
export function nodeProblems(dc, { members, servers }, services, nodeChecks, outages) {
  const checksOf = Map.groupBy(nodeChecks, check => check.Node), isSilent = name => members.has(name) && hasFailed(members.get(name));
  const causeAt = name => list((checksOf.get(name) ?? []).map(check => isMaintenance(check) ? `in maintenance: ${check.Notes}` : `${check.Name || check.CheckID} is critical`));
  const maintenanceAt = name => checksOf.get(name)?.some(isMaintenance) && causeAt(name);
  const shared = sharedNodes(services);
  const reported = new Set([...shared.filter(node => node.hasFailed), ...servers.filter(server => server.isMissing)].map(node => node.name));
  const others = [...new Set([...[...members.keys()].filter(isSilent), ...checksOf.keys()])].filter(name => !reported.has(name));
  return [
    ...shared.map(({ name, hasFailed: isFailing, services: names }) => ({
      state: isFailing ? 'critical' : 'warning', title: isFailing ? `Node ${name} is failing` : `${count(names.length)} services fail on node ${name}`,
      href: link(dc, 'nodes', name), detail: [`Affects ${list(names)}`, maintenanceAt(name)].filter(Boolean).join('; '), start: isFailing && outages.ofNode(name),
    })),
    ...others.map(name => ({
      state: 'critical', title: `Node ${name} is ${isSilent(name) ? 'not responding' : 'failing'}`, href: link(dc, 'nodes', name), detail: !isSilent(name) && causeAt(name), start: outages.ofNode(name),
    })),
  ];
}

/** Returns the two most important facts as one sentence, or an empty string if there is no problem. */
export function headlineOf({ error }, { ofDoctor, ofServers, down, degraded, ofNodes }) {
  if (error?.kind === 'leaderless') return 'The cluster has no leader: writes are unavailable';
  if (error?.kind === 'offline' || pulse.state === 'offline') return 'The agent is not responding';
  const clause = (some, noun, status) => some.length > 0 && (some.length > 1 ? `${count(some.length)} ${noun}s are ${status}` : `1 ${noun} is ${status}`);
  const [finding] = ofDoctor;
  const facts = [clause(down, 'service', 'down'), ofServers[0]?.headline, finding?.state === 'critical' && finding.headline, clause(degraded, 'service', 'degraded')].filter(Boolean);
  return (facts.slice(0, 2).join(' and ') || clause(ofNodes, 'node', 'failing') || finding?.headline || '').replace(/^./, letter => letter.toUpperCase());
}
