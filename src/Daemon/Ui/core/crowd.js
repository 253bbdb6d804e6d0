// Browsers open six connections to a host for all tabs together. When waiting requests have taken them, short ones starve:
// the sixth tab in sight, or one that starves beside others, tells all, and for a while they ask every ten seconds instead of waiting.
const tabs = new BroadcastChannel('consul-crowd');
const patience = 5_000, truce = 300_000, connections = 6;
const isShared = /^h[23]/.test(performance.getEntriesByType('navigation')[0]?.nextHopProtocol);
const listeners = new Set();
let until = 0, roll = null;

function yieldAll() {
  until = Date.now() + truce;
  [...listeners].forEach(listener => listener());
}

/** Counts the other tabs in sight. @param missing how many of them make a crowd */
function callRoll(missing) {
  if (document.hidden || isShared) return;
  roll = { id: Math.random(), missing };
  tabs.postMessage({ who: roll.id });
}

tabs.onmessage = ({ data }) => {
  if (data === true) {
    yieldAll();
  } else if (data.who) {
    if (!document.hidden) tabs.postMessage({ here: data.who });
  } else if (data.here === roll?.id && --roll.missing === 0) {
    tabs.postMessage(true);
    yieldAll();
  }
};

callRoll(connections - 1);
document.addEventListener('visibilitychange', () => callRoll(connections - 1));

export const crowded = () => Date.now() < until;

export function onCrowd(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Stands by a short request. To be ended by calling what it returns. */
export function standBy() {
  const timer = setTimeout(() => crowded() || callRoll(1), patience);
  return () => clearTimeout(timer);
}
