// The identity behind the session's token.
import { bare } from './access.js';
import { call, settings } from './api.js';
import { token } from './session.js';

const listeners = new Set();

/** state: anonymous, valid, invalid, or unknown if the agent cannot identify the token. details: the token without its secret. */
export const identity = { state: 'anonymous', details: null, get name() { return this.details.Description || this.details.AccessorID; } };

export function onIdentity(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** Resolves to {state, details}. Allows a stale read, so that users can sign in while there is no leader. */
export async function identify(secret) {
  if (!secret) return { state: 'anonymous', details: null };
  if (!settings.acl) return { state: 'unknown', details: null };
  try {
    return { state: 'valid', details: bare((await call('acl/token/self', { query: { stale: '' }, as: secret })).data) };
  } catch (error) {
    return { state: error.kind === 'denied' ? 'invalid' : 'unknown', details: null };
  }
}

export async function refreshIdentity() {
  const secret = token(), found = await identify(secret);
  if (secret !== token()) return;
  Object.assign(identity, found);
  [...listeners].forEach(listener => listener());
}

/** Forgets the previous identity, so that it is not shown for the new token while that is being identified. */
export function resetIdentity() {
  Object.assign(identity, { state: token() ? 'unknown' : 'anonymous', details: null });
  refreshIdentity();
}
