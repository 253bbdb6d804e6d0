// The token is stored in sessionStorage, which survives a reload and ends with the tab. A new tab requests the token from its siblings:
// the tabs of the same agent's UI. Behind a proxy, other agents may share the host, so all names include the UI's URL.
import { keep, recall } from './taste.js';

const name = `consul-session ${document.baseURI}`, epochName = `session-epoch ${document.baseURI}`;
const siblings = new BroadcastChannel(name);
const listeners = new Set();
let secret = restore(), answered = () => {};

/** Each sign-in and sign-out starts a new epoch. A tab that was closed or suspended at that time must not restore its old token. */
function restore() {
  try {
    const stored = JSON.parse(sessionStorage.getItem(name));
    if (stored && stored.epoch === recall(epochName)) return stored.secret;
    sessionStorage.removeItem(name);
  } catch { /* storage is blocked, so the token is held in memory only */ }
  return '';
}

function store(epoch) {
  try {
    if (secret) sessionStorage.setItem(name, JSON.stringify({ secret, epoch }));
    else sessionStorage.removeItem(name);
  } catch { /* storage is blocked, so the token is held in memory only */ }
}

siblings.onmessage = ({ data }) => {
  if (data.ask) {
    if (secret) siblings.postMessage({ secret, epoch: recall(epochName) });
  } else if (data.secret !== undefined) {
    take(data);
    answered();
  }
};

function take(session) {
  const isChange = session.secret !== secret;
  secret = session.secret;
  store(session.epoch);
  if (isChange) listeners.forEach(listener => listener());
}

export const token = () => secret;
/** Registers a listener that is called when the user signs in or out in any tab. */
export const onSession = listener => listeners.add(listener);

/** An empty value signs out. */
export function signIn(value) {
  const session = { secret: value, epoch: String(Date.now()) };
  keep(epochName, session.epoch);
  siblings.postMessage(session);
  take(session);
}

/** Requests the token from the other tabs, unless this tab has one. Resolves on the first reply, or after a timeout. */
export function join() {
  return new Promise(done => {
    if (secret) return done();
    answered = done;
    siblings.postMessage({ ask: true });
    setTimeout(done, 250);
  });
}
