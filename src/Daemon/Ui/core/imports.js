// The services that cluster peers export to a datacenter. They are polled, because a tab holds only one blocking query.
import { call } from './api.js';
import { here } from './place.js';
import { shown, sleep } from './watch.js';

const refreshInterval = 10_000;

/** The peer whose service the URL names, or undefined for a local service. */
export const currentPeer = () => here().query.get('peer') || undefined;
export const withPeer = (href, peer) => peer ? `${href}?peer=${encodeURIComponent(peer)}` : href;

/** Calls onData with the service summaries, each with its `PeerName`. Ends if the token may not list peerings, or the servers have none. */
export async function watchImports({ dc, signal, onData }) {
  const read = async (at, query) => (await call(at, { query: { dc, ...query }, signal })).data ?? [];
  for (; await shown(signal), !signal.aborted; await sleep(refreshInterval, signal)) {
    try {
      const peers = (await read('operator/peering-health')).filter(peering => peering.ImportedServices > 0).map(peering => peering.Name);
      const found = [];
      for (const peer of peers) {
        const services = await read('internal/ui/services', { peer, summary: '', stale: '' });
        found.push(services.map(service => ({ ...service, PeerName: peer })));
      }
      onData(found.flat());
    } catch (error) {
      if (!error.kind && !signal.aborted) throw error;
      // The local list reports an outage, and the last imports stay beside it.
      if (error.kind !== 'offline' && error.kind !== 'leaderless' && error.status !== 429) return onData([]);
    }
  }
}
