// The client for the agent's HTTP API: one request function and one error type.
import { standBy } from './crowd.js';
import { parse } from './json.js';
import { token } from './session.js';

export const settings = JSON.parse(document.querySelector('meta[name=settings]').content);
const root = new URL(settings.api, document.baseURI);
export const apiAddress = at => new URL(at, root);

let aclPolicy = null;
/** Returns the default ACL policy, allow or deny, once a response has reported it. */
export const defaultPolicy = () => aclPolicy;

export class Failure extends Error {
  /** @param kind offline, leaderless, denied, missing or refused */
  constructor(kind, text, status) {
    super(text);
    this.kind = kind;
    this.status = status;
  }
}

/** Encodes each path segment separately, so that a name is never mistaken for a path. */
export const path = (...segments) => segments.map(encodeURIComponent).join('/');

/** @param as the token for this request, if it differs from the session's token */
export async function call(at, { query = {}, method = 'GET', body, signal, as = token() } = {}) {
  const url = apiAddress(at);
  for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, value);
  const headers = as ? { 'X-Consul-Token': as } : {};
  const answered = query.index ? () => {} : standBy();
  let answer, text;
  try {
    answer = await fetch(url, { method, headers, body, signal, credentials: 'same-origin', cache: 'no-store' });
    // A blocking query that timed out returns unchanged data.
    const isKnown = answer.ok && query.index && query.index === Number(answer.headers.get('X-Consul-Index'));
    text = await (isKnown ? answer.body.cancel() : answer.text());
  } catch (fault) {
    if (signal?.aborted) throw fault;
    throw new Failure('offline', 'The agent is not responding.');
  } finally {
    answered();
  }
  aclPolicy = answer.headers.get('X-Consul-Default-Acl-Policy') ?? aclPolicy;
  const start = performance.now();
  if (!answer.ok && answer.status !== 409) throw new Failure(kindOf(answer.status, text), text || answer.statusText, answer.status);
  return {
    status: answer.status,
    // Only a transaction describes its conflict in JSON.
    data: text && (answer.ok || at === 'txn') ? read(text) : null,
    index: Number(answer.headers.get('X-Consul-Index') ?? 0),
    leader: answer.headers.get('X-Consul-Knownleader') !== 'false',
    lastContact: Number(answer.headers.get('X-Consul-Lastcontact') ?? 0),
    spent: performance.now() - start,
  };
}

/** If a proxy responds with its own page, the agent is treated as unreachable. */
function read(text) {
  try {
    return parse(text);
  } catch {
    throw new Failure('offline', 'The response is not from the agent.');
  }
}

function kindOf(status, text) {
  if (status === 404) return 'missing';
  if (status === 403 || text.includes('Permission denied') || text.includes('ACL not found')) return 'denied';
  if (text.includes('No cluster leader') || text.includes('No known Consul servers')) return 'leaderless';
  return status === 502 || status === 503 || status === 504 ? 'offline' : 'refused';
}
