// The identity behind the session's token.
import { bare } from './access.js';
import { onUnknownToken, request, settings } from './api.js';
import { endSession, onSession, token } from './session.js';

const listeners = new Set();
/** The secret that `identity` describes. */
let identified = '';

/** state: anonymous, valid, invalid, or unknown if the agent cannot identify the token. details: the token without its secret. */
export const identity = { state: 'anonymous', details: null, get name() { return this.details.Description || this.details.AccessorID; } };

export function onIdentity(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Resolves to {state, details}. Starts with a stale read, so that users can sign in while there is no leader. */
export async function identify(secret) {
  if (!secret) return { state: 'anonymous', details: null };
  if (!settings.acl) return { state: 'unknown', details: null };
  const read = query => request('acl/token/self', { query, as: secret });
  try {
    // A lagging server may not know the token yet, and a revocation discards the user's drafts, so the leader must confirm it.
    const { data } = await read({ stale: '' }).catch(error => error.isTokenUnknown ? read({}) : Promise.reject(error));
    return { state: 'valid', details: bare(data) };
  } catch (error) {
    return { state: error.isTokenUnknown ? 'invalid' : 'unknown', details: null };
  }
}

/** Ends the session if the token was deleted or has expired. */
export async function refreshIdentity() {
  const secret = token(), found = await identify(secret), before = JSON.stringify([identity.state, identity.details]);
  if (secret !== token() || found.state === 'unknown' || JSON.stringify([found.state, found.details]) === before) return;
  Object.assign(identity, found);
  if (found.state === 'invalid') endSession();
  [...listeners].forEach(listener => listener());
}

/** Forgets the previous identity, so that it is not shown for the new token while that is being identified. */
function resetIdentity() {
  if (identified === token()) return;
  identified = token();
  Object.assign(identity, { state: identified ? 'unknown' : 'anonymous', details: null });
  refreshIdentity();
}

onSession(resetIdentity);
onUnknownToken(() => identity.state !== 'invalid' && refreshIdentity());
resetIdentity();
