// Reading and changing keys. Every write names the index that was read: it is refused when somebody else was faster, and tells
// the new index, so that it can be taken back. Transactions also reach keys that no address can name (a//b, ./c).
import { Failure, call, path } from './api.js';
import { stringify } from './json.js';
import { pulse } from './pulse.js';

/** The most operations that a transaction takes, and the most bytes that are safe in one. */
const mostTogether = 64, mostBytes = 380_000;
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const encode = bytes => {
  let text = '';
  for (let at = 0; at < bytes.length; at += 32768) text += String.fromCharCode(...bytes.subarray(at, at + 32768));
  return btoa(text);
};

export const keyPath = key => `kv/${path(...key.split('/'))}`;
const addressable = key => key && !/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key) && !/[\p{C}\p{Z}]/u.test(key.replaceAll(' ', ''));

/** An entry as people edit it. Text that an editor would damage (bytes, mixed line ends) is not text. */
export function open(entry) {
  const bytes = Uint8Array.from(atob(entry.Value ?? ''), letter => letter.charCodeAt(0));
  let text = null, ends = '\n';
  try {
    text = strict.decode(bytes);
    const all = text.split('\n').length - 1, windows = text.split('\r\n').length - 1;
    if (text.includes('\0') || /\r(?!\n)/.test(text) || (windows && windows !== all)) text = null;
    else if (windows) { ends = '\r\n'; text = text.replaceAll('\r\n', '\n'); }
  } catch { /* bytes */ }
  return { ...entry, bytes, text, ends };
}

export const valueOf = (text, ends = '\n') => encode(new TextEncoder().encode(ends === '\n' ? text : text.replaceAll('\n', ends)));

/** Resolves to what came of each operation, or to null when one of them was refused because something had changed. */
async function transact(dc, operations, signal) {
  const reply = await call('txn', { method: 'PUT', query: { dc }, signal, body: stringify(operations.map(KV => ({ KV }))) });
  if (reply.status !== 409) return (reply.data.Results ?? []).map(result => result.KV);
  const refusal = reply.data.Errors?.find(({ What }) => !/(doesn't exist|index is stale)$/.test(What));
  if (refusal) throw new Failure(refusal.What.includes('Permission denied') ? 'denied' : 'refused', refusal.What, 409);
  return null;
}

/** Resolves to null when there is no such key. The leader answers, who knows what was written last; any server while there is none. */
export async function read(dc, key, signal) {
  if (!addressable(key)) return (await transact(dc, [{ Verb: 'get', Key: key }], signal))?.map(open)[0] ?? null;
  try {
    return open((await call(keyPath(key), { query: { dc, stale: pulse.state === 'leaderless' ? '' : undefined }, signal })).data[0]);
  } catch (fault) {
    if (fault.kind === 'missing') return null;
    throw fault;
  }
}

/** All entries whose key starts with a prefix, with their values. */
export const readTree = async (dc, prefix, signal) => await transact(dc, [{ Verb: 'get-tree', Key: prefix }], signal) ?? [];

/** Resolves to the entry's new indexes, or to null when it has changed since `index`. Index 0: only if there is none. */
export async function write(dc, key, value, flags, index) {
  if (value.length < mostBytes) return (await transact(dc, [{ Verb: 'cas', Key: key, Value: value, Flags: flags, Index: index }]))?.[0] ?? null;
  const body = Uint8Array.from(atob(value), letter => letter.charCodeAt(0));
  const reply = await call(keyPath(key), { method: 'PUT', query: { dc, cas: index, flags }, body });
  if (!reply.data) return null;
  // This way tells no index. That of a later change by somebody else must not pass for ours: one that is long past takes its place.
  const now = await read(dc, key);
  return now?.Value === value ? now : { Key: key, Flags: flags, ModifyIndex: 1 };
}

export const remove = async (dc, key, index) => await transact(dc, [{ Verb: 'delete-cas', Key: key, Index: index }]) !== null;

/**
 * Changes many keys, as many at once as a transaction takes. Stops at the first that somebody else has changed.
 * @param operations with Verb, Key, Index, and for writes Value and Flags
 * @returns what came of those that were done; fewer than asked when it stopped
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
