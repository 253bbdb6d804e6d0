// Browsers share six connections per host across all tabs. When blocking queries hold all six, short requests starve. The sixth visible
// tab, or a tab that starves while others are visible, notifies all tabs. For a while they then poll every ten seconds instead of blocking.
const tabs = new BroadcastChannel('consul-crowd');
const patience = 5_000, truce = 300_000, connections = 6;
const isShared = /^h[23]/.test(performance.getEntriesByType('navigation')[0]?.nextHopProtocol);
const listeners = new Set();
let until = 0, roll = null;

function yieldAll() {
  until = Date.now() + truce;
  [...listeners].forEach(listener => listener());
}

/** Counts the other visible tabs. @param missing how many other tabs trigger the switch to polling */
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

/** Monitors a short request for starvation. Call the returned function when the request completes. */
export function standBy() {
  const timer = setTimeout(() => crowded() || callRoll(1), patience);
  return () => clearTimeout(timer);
}
