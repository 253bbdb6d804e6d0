// The servers of a datacenter according to Raft, or according to gossip when the Raft state is unavailable.
import { Failure, call, settings } from './api.js';
import { feel } from './pulse.js';

const alive = 1, left = 3;

/**
 * Returns the current state. `fault` explains why the Raft state is missing or stale. Gossip needs no leader, and still shows failed members.
 * @param before the previous result
 */
export async function lookAt(dc, signal, before = {}) {
  const own = dc === settings.datacenter;
  const [raft, pool] = await Promise.allSettled([
    autopilot(dc, signal),
    call('agent/members', { query: own ? {} : { wan: 1 }, signal }),
  ]);
  const state = raft.value?.data ?? before.state;
  const members = pool.value?.data.filter(member => member.Tags.dc === dc && member.Status !== left) ?? before.members;
  const fault = raft.reason ?? null;
  const now = { state, members, fault, own };
  if (fault && !fault.kind) throw fault;
  // No Raft state has been loaded yet, so fall back to the local agent's Raft stats.
  if (fault && own && !state) now.self = (await call('agent/self', { signal }).catch(() => null))?.data.Stats?.raft;
  if (fault?.kind === 'denied') now.leaderAddress = (await call('status/leader', { query: { dc }, signal }).catch(() => null))?.data;
  now.servers = serversOf(now);
  now.gone = (members ?? []).filter(member => member.Status !== alive);
  return now;
}

/** Checks for a leader first: without one, the autopilot request takes seconds to fail. */
async function autopilot(dc, signal) {
  const leader = !!(await call('status/leader', { query: { dc }, signal })).data;
  feel({ live: true, leader });
  if (!leader) throw new Failure('leaderless', 'No cluster leader');
  return call('operator/autopilot/state', { query: { dc }, signal });
}

function serversOf({ state, members, fault, leaderAddress, own }) {
  const nameOf = member => own ? member.Name : member.Name.replace(/\.[^.]*$/, '');
  const pool = new Map((members ?? []).filter(member => member.Tags.role === 'consul').map(member => [nameOf(member), member]));
  const known = Object.values(state?.Servers ?? {}), top = Math.max(0, ...known.map(server => server.LastIndex));
  const raft = new Map(known.map(server => [server.Name, server]));
  return [...new Set([...raft.keys(), ...pool.keys()])].sort().map(name => {
    const server = raft.get(name), member = pool.get(name);
    const missing = member ? member.Status !== alive : server?.NodeStatus !== 'alive';
    const leads = leaderAddress ? leaderAddress === `${member?.Addr}:${member?.Tags.port}` : server?.Status === 'leader';
    return {
      name, missing, leads, led: leads && !!fault && !leaderAddress,
      role: leads ? 'leader' : server?.Status ?? 'server',
      health: missing ? 'critical' : fault || !server ? 'unknown' : server.Healthy ? 'passing' : 'critical',
      behind: fault || !server || missing ? null : top - server.LastIndex,
      contact: fault || !server || leads || missing ? null : server.LastContact,
      version: server?.Version ?? member?.Tags.build?.split(':')[0] ?? '–',
    };
  });
}
