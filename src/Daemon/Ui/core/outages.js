// When services and checks began to fail. The catalog has no timestamps, so only a server can report them, for its own datacenter.
import { call, settings } from './api.js';
import { turns } from './turns.js';

/**
 * Returns `refresh`, to call whenever health data changes, and lookups that return {time, beganEarlier}, or undefined if the start is unknown.
 * @param query the service or node whose checks are needed
 */
export function outageTimes({ dc, signal, draw, query }) {
  let starts = new Map(), checks = [], receivedAt = 0;
  const turn = turns(), keyOf = (...parts) => JSON.stringify(parts);
  const startOf = outage => ({ time: receivedAt - outage.Age, beganEarlier: outage.BeganEarlier });
  return {
    ofService: (name, status) => starts.get(keyOf('', name, status)),
    ofCheck: ({ Node, CheckID, Status }) => starts.get(keyOf(Node, CheckID, Status)),
    /** The start of the node's oldest critical check. Requires a query without service checks. */
    ofNode: name => checks.filter(check => check.Node === name && check.Status === 'critical').map(startOf).sort((a, b) => a.time - b.time)[0],
    /** Changes with every refresh. */
    get version() { return starts; },
    async refresh(isFailing) {
      if (dc !== settings.datacenter) return;
      const isLatest = turn();
      // Times are optional: after an error, the screens omit them.
      const report = isFailing && (await call('internal/ui/outages', { query, signal }).catch(() => null))?.data;
      if (!isLatest() || signal.aborted || (!report && !starts.size)) return;
      receivedAt = Date.now();
      checks = report?.Checks ?? [];
      starts = new Map([...report?.Services ?? [], ...checks].map(each => [keyOf(each.Node ?? '', each.Name, each.Status), startOf(each)]));
      draw();
    },
  };
}
