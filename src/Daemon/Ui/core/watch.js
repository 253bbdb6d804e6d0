// Follows one list with blocking queries: one waiting request per tab, none while the tab is hidden, and never more than a twentieth
// of the time spent on changes. Any server may answer, so that lists are there without a leader, too.
import { call } from './api.js';
import { crowded, onCrowd } from './crowd.js';
import { feel, feelRefusal } from './pulse.js';

const shortestRest = 200, longestRest = 10_000, pollEvery = 10_000;
/** Leaves nothing behind: pages stay open for weeks. */
export const sleep = (ms, signal) => new Promise(done => {
  if (signal?.aborted) return done();
  const end = () => { clearTimeout(timer); signal?.removeEventListener('abort', end); done(); };
  const timer = setTimeout(end, ms);
  signal?.addEventListener('abort', end);
});

/** Resolves when the tab is in sight, or the signal ends the wait. */
export const shown = signal => new Promise(done => {
  if (!document.hidden || signal.aborted) return done();
  const end = () => { document.removeEventListener('visibilitychange', end); signal.removeEventListener('abort', end); done(); };
  document.addEventListener('visibilitychange', end);
  signal.addEventListener('abort', end);
});

const running = new Set();

/**
 * After a write: whatever is watched is read from the leader at once, and followed from that index on. Resolves when it is shown.
 * Screens keep no copy of what they wrote, which nothing would tell them to give up.
 */
export const catchUp = () => Promise.all([...running].map(hurry => new Promise(hurry)));

/**
 * Calls onData(data) at every change and onFault(fault) when there is no answer. Stops with the signal.
 * @param isGone whether a fault says that the thing is not there; after others, what the screen still shows is marked as old
 */
export async function watch(at, { query, signal, onData, onFault, isGone = fault => fault.kind === 'missing' }) {
  let index = 0, faults = 0, hasData = false, round = new AbortController();
  const urgent = [], release = () => urgent.splice(0).forEach(done => done());
  const hurry = done => { urgent.push(done); round.abort(); };

  /** Resolves to how long to rest. An answer of a round that was ended is older than that of the next, and is dropped. */
  async function ask(waits) {
    try {
      const reply = await call(at, { query: { ...query, stale: urgent.length ? undefined : '', ...(waits ? { index, wait: '60s' } : {}) }, signal: round.signal });
      if (round.signal.aborted) return 0;
      feel({ live: true, leader: reply.leader });
      feelRefusal(null);
      faults = 0;
      hasData = true;
      const changed = reply.index !== index || !index, start = performance.now();
      // An index that went back belongs to a restored or new cluster: start over.
      index = reply.index < index ? 0 : reply.index;
      if (changed) onData(reply.data);
      release();
      if (changed) await new Promise(requestAnimationFrame);
      return crowded() || !reply.index ? pollEvery : Math.min(longestRest, Math.max(shortestRest, changed ? 19 * (performance.now() - start + reply.spent) : 0));
    } catch (fault) {
      if (round.signal.aborted) return 0;
      release();
      if (fault.kind === undefined) throw fault;
      feel({ live: fault.kind !== 'offline', leader: fault.kind !== 'leaderless' });
      feelRefusal(hasData && !isGone(fault) && ['denied', 'refused'].includes(fault.kind) ? fault : null);
      onFault(fault);
      // The next one does not wait, so that the end of the trouble is seen at once.
      index = 0;
      return Math.min(30_000, 500 * 2 ** faults++) * (0.75 + Math.random() / 2);
    }
  }

  let waits = false;
  const stop = () => (document.hidden || (waits && crowded())) && round.abort(), settle = onCrowd(stop);
  signal.addEventListener('abort', () => { round.abort(); feelRefusal(null); });
  document.addEventListener('visibilitychange', stop, { signal });
  running.add(hurry);
  try {
    for (await shown(signal); !signal.aborted; await shown(signal)) {
      round = new AbortController();
      waits = index > 0 && !crowded() && !urgent.length;
      await sleep(await ask(waits), round.signal);
    }
  } finally {
    running.delete(hurry);
    settle();
    release();
  }
}
