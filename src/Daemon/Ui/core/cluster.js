// The servers of a datacenter according to Raft, or according to gossip when the Raft state is unavailable.
import { Failure, call, settings } from './api.js';
import { feel } from './pulse.js';

export const alive = 1;
const leaving = 2, left = 3;
const isServer = member => member.Tags.role === 'consul';
/** Autopilot removes a dead server by marking it as having left. */
const hasLeft = member => member.Status === left || member.Status === leaving;
export const hasFailed = member => member.Status !== alive && !hasLeft(member);

/** "Consul.Fast 0.1.0" or "Consul 1.10.12". On Consul.Fast, the build tag holds the compatible Consul version. */
export const productOf = ({ Tags: tags }) => tags.consul_fast ? `Consul.Fast ${tags.consul_fast}` : `Consul ${tags.build?.split(':')[0] ?? ''}`.trim();

/** Resolves to the gossip members by node name. Only the servers of another datacenter are known. */
export async function loadMembers(dc, signal) {
  const isLocal = dc === settings.datacenter, { data } = await call('agent/members', { query: isLocal ? {} : { wan: 1 }, signal });
  return new Map(data.filter(member => member.Tags.dc === dc).map(member => [isLocal ? member.Name : member.Name.slice(0, -dc.length - 1), member]));
}

/**
 * Returns the current state. `error` explains why the Raft state is missing or stale. Gossip needs no leader, and still shows failed members.
 * @param before the previous result
 */
export async function loadCluster(dc, signal, before = {}) {
  const [raft, pool] = await Promise.allSettled([loadAutopilot(dc, signal), loadMembers(dc, signal)]);
  const error = raft.reason ?? null, isLocal = dc === settings.datacenter;
  if (error && !error.kind) throw error;
  const optional = async (at, query) => (await call(at, { query, signal }).catch(() => null))?.data;
  const cluster = { error, isLocal, state: raft.value?.data ?? before.state, members: pool.value ?? before.members ?? new Map() };
  if (error?.kind === 'denied') {
    // These endpoints need no permission.
    [cluster.leaderAddress, cluster.peers] = await Promise.all([optional('status/leader', { dc }), optional('status/peers', { dc })]);
    cluster.state = undefined;
  } else if (error && isLocal && !cluster.state) {
    cluster.localRaft = (await optional('agent/self'))?.Stats?.raft;
  }
  cluster.servers = serversOf(cluster);
  cluster.expected = Math.max(0, ...[...cluster.members.values()].filter(member => isServer(member) && !hasLeft(member)).map(member => Number(member.Tags.expect ?? 0)));
  // Read replicas never vote, so they count neither towards the expected servers nor towards quorum.
  cluster.voters = cluster.servers.filter(server => !server.isReplica);
  cluster.size = cluster.peers ? cluster.peers.length - cluster.servers.filter(server => server.isReplica && server.isPeer).length : cluster.voters.filter(server => !server.isRemoved).length;
  cluster.tolerance = toleranceOf(cluster);
  // Only the leader replicates keys and knows the errors of the peerings, and Consul reports neither.
  const hasReports = !error && cluster.servers.some(server => server.isLeader && !server.product?.startsWith('Consul '));
  const report = async at => (hasReports ? await optional(at, { dc }) : null) ?? [];
  [cluster.replication, cluster.peerings] = await Promise.all([report('operator/kv-replication'), report('operator/peering-health')]);
  return cluster;
}

/** Checks for a leader first: without one, the autopilot request takes seconds to fail. */
async function loadAutopilot(dc, signal) {
  const leader = !!(await call('status/leader', { query: { dc }, signal })).data;
  feel({ live: true, leader });
  if (!leader) throw new Failure('leaderless', 'No cluster leader');
  return call('operator/autopilot/state', { query: { dc }, signal });
}

function serversOf({ state, members, error, leaderAddress, peers }) {
  const raft = new Map(Object.values(state?.Servers ?? {}).map(server => [server.Name, server]));
  const newest = Math.max(0, ...[...raft.values()].map(server => server.LastIndex));
  const names = new Set([...raft.keys(), ...[...members].filter(([, member]) => isServer(member)).map(([name]) => name)]);
  return [...names].sort().map(name => {
    const server = raft.get(name), member = members.get(name), address = `${member?.Addr.includes(':') ? `[${member.Addr}]` : member?.Addr}:${member?.Tags.port}`;
    const isMissing = member ? member.Status !== alive : server.NodeStatus !== 'alive', isPeer = peers ? peers.includes(address) : !!server;
    const isRemoved = !!member && hasLeft(member) && !isPeer, isKnown = !error && !!server && !isMissing;
    const isLeader = leaderAddress ? leaderAddress === address : !error && server?.Status === 'leader';
    // A voter that has become a read replica votes until autopilot demotes it.
    const isReplica = server ? server.ReadReplica && !['leader', 'voter'].includes(server.Status) : !!(member.Tags.read_replica ?? member.Tags.nonvoter);
    return {
      name, isMissing, isRemoved, isPeer, isLeader, isReplica,
      role: isRemoved ? 'removed' : isLeader ? 'leader' : isReplica ? 'read replica' : server?.Status === 'leader' ? 'last leader' : server?.Status ?? 'server',
      health: isRemoved ? 'unknown' : isMissing ? 'critical' : !isKnown ? 'unknown' : server.Healthy ? 'passing' : 'critical',
      behind: isKnown ? newest - server.LastIndex : null,
      contact: isKnown && !isLeader ? server.LastContact : null,
      product: member && productOf(member),
    };
  });
}

/** Returns how many more servers may fail without loss of quorum, or null if that is unknown. */
function toleranceOf({ error, state, peers, voters, size }) {
  if (!error) return state.FailureTolerance;
  const visible = voters.filter(server => server.isPeer);
  if (!peers || visible.length < size) return null;
  return Math.max(0, visible.filter(server => !server.isMissing).length - (size >> 1) - 1);
}
