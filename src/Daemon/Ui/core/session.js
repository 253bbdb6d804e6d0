// The token is stored in sessionStorage, which survives a reload and ends with the tab. A new tab requests the token from its siblings:
// the tabs of the same agent's UI. Behind a proxy, other agents may share the host, so all names include the UI's URL.
import { keep, recall } from './taste.js';

const name = `consul-session ${document.baseURI}`, epochName = `session-epoch ${document.baseURI}`;
const siblings = new BroadcastChannel(name);
const listeners = new Set();
let secret = restore(), epoch = recall(epochName), generation = 0, answered = () => {};

/** Each sign-in and sign-out starts a new epoch. A tab that was closed or suspended at that time must not restore its old token. */
function restore() {
  try {
    const stored = JSON.parse(sessionStorage.getItem(name));
    if (stored && stored.epoch === recall(epochName)) return stored.secret;
    sessionStorage.removeItem(name);
  } catch { /* storage is blocked, so the token is held in memory only */ }
  return '';
}

function store() {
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

// A page in the browser's back/forward cache receives no messages.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted || epoch === recall(epochName)) return;
  take({ secret: '', epoch: recall(epochName) });
  join();
});

function take(session) {
  const isChange = session.secret !== secret;
  ({ secret, epoch } = session);
  store();
  if (isChange) endSession();
}

export const token = () => secret;
/** Registers a listener that is called when the user signs in or out in any tab, or the token is revoked. It must forget the user's data. */
export const onSession = listener => listeners.add(listener);

export function endSession() {
  generation++;
  listeners.forEach(listener => listener());
}

/** Returns a promise that never settles if the session ends first, so that no work of one user resumes under the next. */
export function inSession(promise) {
  const mine = generation;
  return promise.finally(() => mine !== generation && new Promise(() => {}));
}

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
