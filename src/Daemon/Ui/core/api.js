// The client for the agent's HTTP API: requests and their one error type.
import { explain } from './causes.js';
import { standBy } from './crowd.js';
import { parse } from './json.js';
import { inSession, token } from './session.js';

export const settings = JSON.parse(document.querySelector('meta[name=settings]').content);
const root = new URL(settings.api, document.baseURI);
export const apiAddress = at => new URL(at, root);

/** How long the agent may be silent, in ms. It holds a request for about 21 s while there is no leader. */
const usualTimeout = 30_000;
const unreachable = 'The agent is not responding.';

let aclPolicy = null, unknownTokenListener = () => {};
export const onUnknownToken = listener => { unknownTokenListener = listener; };
/** Returns the default ACL policy, allow or deny, once a response has reported it. */
export const defaultPolicy = () => aclPolicy;

/** `message` is for users, and `text` is the API's own wording. `isUnknown` means that a write may have been applied in spite of the error. */
export class Failure extends Error {
  /** @param kind offline, leaderless, denied, missing or refused */
  constructor(kind, text, status, isWrite = false) {
    const { cause, explanation, mayFollowWrite } = explain(text), isUnknown = isWrite && (mayFollowWrite || kind === 'offline');
    super(isUnknown ? `The change may or may not have been applied. ${explanation}` : explanation);
    Object.assign(this, { kind, status, isUnknown, text: cause });
  }

  /** Reading an ACL object that does not exist has the same error. */
  get isTokenUnknown() { return this.kind === 'denied' && this.text.includes('ACL not found'); }
}

/** Describes a failed write. @param unchanged what to say if the write was certainly not applied: "web was not removed" */
export const outcomeOf = (error, unchanged) => error.isUnknown ? error.message : `${unchanged}: ${error.message}`;

/** Encodes each path segment separately, so that a name is never mistaken for a path. */
export const path = (...segments) => segments.map(encodeURIComponent).join('/');

/** Sends a request for the current user. It ends with its signal, which belongs to a screen, or else with the session. */
export function call(at, options = {}) {
  const reply = request(at, options).catch(error => {
    if (error.isTokenUnknown) unknownTokenListener();
    throw error;
  });
  return options.signal ? reply : inSession(reply);
}

/**
 * Sends a request that outlives the session.
 * @param as the token for this request, if it differs from the session's token
 * @param isWrite false for a request that only reads in spite of its method, such as a transaction of get operations
 */
export async function request(at, { query = {}, method = 'GET', body, signal, as = token(), isWrite = method !== 'GET', timeout = usualTimeout } = {}) {
  const url = apiAddress(at);
  for (const [name, value] of Object.entries(query)) if (value !== undefined) url.searchParams.set(name, value);
  const headers = as ? { 'X-Consul-Token': as } : {};
  const answered = query.index ? () => {} : standBy(), silence = watchdog(timeout + longestBlock(query));
  let answer, text;
  try {
    answer = await fetch(url, { method, headers, body, signal: AbortSignal.any([silence.signal, signal].filter(Boolean)), credentials: 'same-origin', cache: 'no-store' });
    // A blocking query that timed out returns unchanged data.
    const isKnown = answer.ok && query.index && query.index === Number(answer.headers.get('X-Consul-Index'));
    text = await (isKnown ? answer.body.cancel() : textOf(answer, silence.restart));
  } catch (fault) {
    if (signal?.aborted) throw fault;
    throw new Failure('offline', unreachable, undefined, isWrite);
  } finally {
    answered();
    silence.stop();
  }
  aclPolicy = answer.headers.get('X-Consul-Default-Acl-Policy') ?? aclPolicy;
  const start = performance.now();
  if (!answer.ok && answer.status !== 409) throw failureOf(answer, text, isWrite);
  return {
    status: answer.status,
    headers: answer.headers,
    // Only a transaction describes its conflict in JSON.
    data: text && (answer.ok || at === 'txn') ? read(text, isWrite) : null,
    index: Number(answer.headers.get('X-Consul-Index') ?? 0),
    leader: answer.headers.get('X-Consul-Knownleader') !== 'false',
    lastContact: Number(answer.headers.get('X-Consul-Lastcontact') ?? 0),
    spent: performance.now() - start,
  };
}

/** A server prolongs the wait of a blocking query by up to a sixteenth. */
const longestBlock = ({ wait = '0s' }) => parseFloat(wait) * 1000 * 17 / 16;

function watchdog(timeout) {
  const expiry = new AbortController();
  let timer;
  const stop = () => clearTimeout(timer), restart = () => { stop(); timer = setTimeout(() => expiry.abort(), timeout); };
  restart();
  return { signal: expiry.signal, restart, stop };
}

/** Reports each chunk, so that a large response on a slow link does not time out. */
function textOf(answer, onProgress) {
  const progress = new TransformStream({ transform(chunk, next) { onProgress(); next.enqueue(chunk); } });
  return new Response(answer.body?.pipeThrough(progress)).text();
}

/** If a proxy responds with its own page, the agent is treated as unreachable. */
function read(text, isWrite) {
  try {
    return parse(text);
  } catch {
    throw new Failure('offline', 'The response is not from the agent. Check the proxy in front of it.', undefined, isWrite);
  }
}

function failureOf({ status, headers }, text, isWrite) {
  const kind = kindOf(status, text), lacks = headers.get('X-Consul-Denied');
  // The body of a proxy's error is a page of its own.
  if (kind === 'offline') return new Failure(kind, unreachable, status, isWrite);
  return new Failure(kind, lacks ? `${text}: ${lacks}` : text || (status === 429 ? 'rate limit exceeded' : `HTTP status ${status}`), status, isWrite);
}

function kindOf(status, text) {
  if (status === 404) return 'missing';
  if (status === 403 || text.includes('Permission denied') || text.includes('ACL not found')) return 'denied';
  if (text.includes('No cluster leader') || text.includes('No known Consul servers')) return 'leaderless';
  // The agent's own status 503 is a rate limit.
  return [502, 503, 504].includes(status) && !text.includes('rate limit exceeded') ? 'offline' : 'refused';
}
