// The token is held only in the memory of open tabs. A new tab requests it from its siblings; closing the last tab discards it.
// Siblings are tabs of the same agent's UI. Behind a proxy, other agents may share the host.
const siblings = new BroadcastChannel(`consul-session ${document.baseURI}`);
const listeners = new Set();
let secret = '', answered = () => {};

siblings.onmessage = ({ data }) => {
  if (data.ask) {
    if (secret) siblings.postMessage({ secret });
  } else if (data.secret !== undefined) {
    take(data.secret);
    answered();
  }
};

function take(value) {
  if (value === secret) return;
  secret = value;
  listeners.forEach(listener => listener());
}

export const token = () => secret;
/** Registers a listener that is called when the user signs in or out in any tab. */
export const onSession = listener => listeners.add(listener);

export function signIn(value) {
  siblings.postMessage({ secret: value });
  take(value);
}

/** Requests the token from the other tabs. Resolves on the first reply, or after a timeout. */
export function join() {
  return new Promise(done => {
    answered = done;
    siblings.postMessage({ ask: true });
    setTimeout(done, 250);
  });
}
