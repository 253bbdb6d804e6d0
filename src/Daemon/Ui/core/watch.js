// Watches one list with blocking queries: one per tab, and none while the tab is hidden. At most 5% of the time is spent processing
// updates. Queries allow stale reads, so lists also load without a leader. A screen polls its other data.
import { call } from './api.js';
import { crowded, onCrowd } from './crowd.js';
import { feel, feelRefusal, onPulse, pulse } from './pulse.js';
import { inSession } from './session.js';

const shortestRest = 200, longestRest = 10_000, pollEvery = 10_000;
/** Removes its timer and listener when done, because tabs stay open for weeks. */
export const sleep = (ms, signal) => new Promise(done => {
  if (signal?.aborted) return done();
  const end = () => { clearTimeout(timer); signal?.removeEventListener('abort', end); done(); };
  const timer = setTimeout(end, ms);
  signal?.addEventListener('abort', end);
});

/** Resolves when the tab is visible or the signal is aborted. */
export const shown = signal => new Promise(done => {
  if (!document.hidden || signal.aborted) return done();
  const end = () => { document.removeEventListener('visibilitychange', end); signal.removeEventListener('abort', end); done(); };
  document.addEventListener('visibilitychange', end);
  signal.addEventListener('abort', end);
});

const running = new Set();

/**
 * Call after a write. Every watch immediately reads from the leader, and resumes from that index. Resolves when the data is rendered.
 * Screens do not cache what they wrote, because nothing would invalidate that copy.
 */
export const catchUp = () => inSession(Promise.all([...running].map(hurry => new Promise(hurry))));

/**
 * Runs `refresh` now, and again at an interval while the tab is visible. Runs never overlap. If one fails, the page is marked as stale.
 * @returns a function that starts the next run immediately
 */
export function poll(refresh, signal, interval = pollEvery) {
  let rest = new AbortController(), hasData = false;
  const wake = () => rest.abort();

  async function run() {
    for (await shown(signal); !signal.aborted; await shown(signal)) {
      rest = new AbortController();
      const fault = await refresh().then(() => null, error => error);
      if (signal.aborted) return;
      if (fault && !fault.kind) throw fault;
      hasData ||= !fault;
      feelRefusal(wake, hasData && fault);
      await sleep(interval, rest.signal);
    }
  }

  signal.addEventListener('abort', () => { wake(); feelRefusal(wake, null); });
  document.addEventListener('visibilitychange', wake, { signal });
  onPulse(wake, signal);
  run();
  return wake;
}

/**
 * Calls onData(data) on every change, and onFault(fault) when a request fails. Stops when the signal is aborted.
 * @param isGone whether an error means that the object does not exist; after other errors, the displayed data is marked as stale
 * @param wait how long each query blocks; null to poll, because the tab already has a blocking query
 */
export async function watch(at, { query, signal, onData, onFault, wait = '60s', isGone = fault => fault.kind === 'missing' }) {
  let index = 0, faults = 0, hasData = false, wasLive = !pulse.state, round = new AbortController();
  const urgent = [], release = () => urgent.splice(0).forEach(done => done());
  const hurry = done => { urgent.push(done); round.abort(); };

  /** Resolves to the delay before the next request. A response from an aborted round is older than the next round's, and is dropped. */
  async function ask(waits) {
    try {
      const reply = await call(at, { query: { ...query, stale: urgent.length ? undefined : '', ...(waits ? { index, wait } : {}) }, signal: round.signal });
      if (round.signal.aborted) return 0;
      wasLive = true;
      feel({ live: true, leader: reply.leader });
      feelRefusal(hurry, null);
      faults = 0;
      hasData = true;
      const changed = reply.index !== index || !index, start = performance.now();
      // If the index went backwards, the cluster was restored or replaced, so reset the index.
      index = reply.index < index ? 0 : reply.index;
      if (changed) onData(reply.data);
      release();
      if (changed) await new Promise(requestAnimationFrame);
      return !wait || crowded() || !reply.index ? pollEvery : Math.min(longestRest, Math.max(shortestRest, changed ? 19 * (performance.now() - start + reply.spent) : 0));
    } catch (fault) {
      if (round.signal.aborted) return 0;
      release();
      if (fault.kind === undefined) throw fault;
      feel({ live: fault.kind !== 'offline', leader: fault.kind !== 'leaderless' });
      feelRefusal(hurry, hasData && !isGone(fault) ? fault : null);
      onFault(fault);
      // The next request does not block, so that recovery is detected immediately.
      index = 0;
      return Math.min(30_000, 500 * 2 ** faults++) * (0.75 + Math.random() / 2);
    }
  }

  let waits = false;
  const stop = () => (document.hidden || (waits && crowded())) && round.abort(), settle = onCrowd(stop);
  signal.addEventListener('abort', () => { round.abort(); feelRefusal(hurry, null); });
  // After an outage, the query may be in a long backoff, or blocked on a dead connection.
  onPulse(() => { if (!wasLive && !pulse.state) round.abort(); wasLive = !pulse.state; }, signal);
  document.addEventListener('visibilitychange', stop, { signal });
  running.add(hurry);
  try {
    for (await shown(signal); !signal.aborted; await shown(signal)) {
      round = new AbortController();
      waits = !!wait && index > 0 && !crowded() && !urgent.length;
      await sleep(await ask(waits), round.signal);
    }
  } finally {
    running.delete(hurry);
    settle();
    release();
  }
}
