// KV reads and writes. Every write uses check-and-set, so it is rejected after a concurrent change. It returns the new index, which
// undo needs. Transactions also reach keys that a URL cannot express (a//b, ./c).
import { Failure, call, path } from './api.js';
import { stringify } from './json.js';
import { pulse } from './pulse.js';

/** The maximum number of operations in a transaction, and the largest size in bytes that safely fits. */
const mostTogether = 64, mostBytes = 380_000;
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const encode = bytes => {
  let text = '';
  for (let at = 0; at < bytes.length; at += 32768) text += String.fromCharCode(...bytes.subarray(at, at + 32768));
  return btoa(text);
};

export const keyPath = key => `kv/${path(...key.split('/'))}`;
export const addressable = key => key && !/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key) && !/[\p{C}\p{Z}]/u.test(key.replaceAll(' ', ''));

/** Decodes an entry for editing. `text` is null for values that an editor would corrupt (binary data, mixed line endings). */
export function open(entry) {
  const bytes = Uint8Array.from(atob(entry.Value ?? ''), letter => letter.charCodeAt(0));
  let text = null, ends = '\n';
  try {
    text = strict.decode(bytes);
    const all = text.split('\n').length - 1, windows = text.split('\r\n').length - 1;
    if (text.includes('\0') || /\r(?!\n)/.test(text) || (windows && windows !== all)) text = null;
    else if (windows) { ends = '\r\n'; text = text.replaceAll('\r\n', '\n'); }
  } catch { /* binary value */ }
  return { ...entry, bytes, text, ends };
}

export const valueOf = (text, ends = '\n') => encode(new TextEncoder().encode(ends === '\n' ? text : text.replaceAll('\n', ends)));

/** Resolves to the result of each operation, or to null if an operation was rejected because of a concurrent change. */
async function transact(dc, operations, signal) {
  const reply = await call('txn', { method: 'PUT', query: { dc }, signal, body: stringify(operations.map(KV => ({ KV }))) });
  if (reply.status !== 409) return (reply.data.Results ?? []).map(result => result.KV);
  const refusal = reply.data.Errors?.find(({ What }) => !/(doesn't exist|index is stale)$/.test(What));
  if (refusal) throw new Failure(refusal.What.includes('Permission denied') ? 'denied' : 'refused', refusal.What, 409);
  return null;
}

/** Resolves to null if the key does not exist. Reads from the leader to see the latest write, or from any server if there is no leader. */
export async function read(dc, key, signal) {
  if (!addressable(key)) return (await transact(dc, [{ Verb: 'get', Key: key }], signal))?.map(open)[0] ?? null;
  try {
    return open((await call(keyPath(key), { query: { dc, stale: pulse.state === 'leaderless' ? '' : undefined }, signal })).data[0]);
  } catch (fault) {
    if (fault.kind === 'missing') return null;
    throw fault;
  }
}

/** Reads all entries under a prefix, with their values. */
export const readTree = async (dc, prefix, signal) => await transact(dc, [{ Verb: 'get-tree', Key: prefix }], signal) ?? [];

/** Resolves to the entry's new indexes, or to null if it has changed since `index`. Index 0 writes only if the key does not exist. */
export async function write(dc, key, value, flags, index, ttl) {
  const expiry = ttl && { TTL: ttl };
  if (value.length < mostBytes) return (await transact(dc, [{ Verb: 'cas', Key: key, Value: value, Flags: flags, Index: index, ...expiry }]))?.[0] ?? null;
  const body = Uint8Array.from(atob(value), letter => letter.charCodeAt(0));
  const reply = await call(keyPath(key), { method: 'PUT', query: { dc, cas: index, flags, ...ttl && { ttl } }, body });
  if (!reply.data) return null;
  // This endpoint returns no index. If another client has written since, return an obsolete index so that its write is not mistaken for ours.
  const now = await read(dc, key);
  return now?.Value === value ? now : { Key: key, Flags: flags, ModifyIndex: 1, ...expiry };
}

export const remove = async (dc, key, index) => await transact(dc, [{ Verb: 'delete-cas', Key: key, Index: index }]) !== null;

/**
 * Changes many keys, in batches as large as a transaction allows. Stops at the first key that was modified concurrently.
 * @param operations each with Verb, Key and Index; writes also have Value and Flags
 * @returns the results of the completed operations; fewer than requested if it stopped early
 */
export async function changeAll(dc, operations, onProgress = () => {}) {
  const done = [];
  while (done.length < operations.length) {
    let end = done.length + 1, size = operations[done.length].Value?.length ?? 0;
    while (end < operations.length && end - done.length < mostTogether && (size += operations[end].Value?.length ?? 0) < mostBytes) end++;
    const part = operations.slice(done.length, end), results = await transact(dc, part);
    if (!results) break;
    done.push(...part.map((operation, at) => results[at] ?? operation));
    onProgress(done.length);
  }
  return done;
}
