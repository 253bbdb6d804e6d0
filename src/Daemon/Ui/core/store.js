// KV reads, values and transactions. Transactions also reach keys that a URL cannot express (a//b, ./c).
import { Failure, call, path } from './api.js';
import { stringify } from './json.js';
import { pulse } from './pulse.js';

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const encode = bytes => {
  let text = '';
  for (let at = 0; at < bytes.length; at += 32768) text += String.fromCharCode(...bytes.subarray(at, at + 32768));
  return btoa(text);
};

export const bytesOf = value => Uint8Array.from(atob(value ?? ''), letter => letter.charCodeAt(0));

export const keyPath = key => `kv/${path(...key.split('/'))}`;
export const addressable = key => key && !/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key) && !/[\p{C}\p{Z}]/u.test(key.replaceAll(' ', ''));

/** Decodes an entry for editing. `text` is null for values that an editor would corrupt (binary data, mixed line endings). */
export function open(entry) {
  const bytes = bytesOf(entry.Value);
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

/** Resolves to the entries that the operations return, or to null if an operation was rejected because of a concurrent change. */
export async function transact(dc, operations, signal) {
  const isWrite = operations.some(({ Verb }) => !Verb.startsWith('get'));
  const reply = await call('txn', { method: 'PUT', query: { dc }, signal, isWrite, body: stringify(operations.map(KV => ({ KV }))) });
  if (reply.status !== 409) return (reply.data.Results ?? []).map(result => result.KV);
  const refusal = reply.data.Errors?.find(({ What }) => !/(doesn't exist|index is stale)$/.test(What));
  if (!refusal) return null;
  if (!refusal.What.includes('Permission denied')) throw new Failure('refused', refusal.What, 409);
  const { Verb, Key } = operations[refusal.OpIndex];
  throw new Failure('denied', `Your token lacks key:${isWrite ? 'write' : 'read'} on ${Verb.endsWith('-tree') ? 'some keys under ' : ''}"${Key}".`, 409);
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

/** Reads a few names at a time, because a request's timeout also runs while the browser queues it. */
export async function readEach(names, readOne) {
  const batchSize = 32, results = [];
  for (let at = 0; at < names.length; at += batchSize) results.push(...await Promise.all(names.slice(at, at + batchSize).map(readOne)));
  return results;
}

/** Reads the entries for the names of keys and folders, each entry once. A folder expands to all keys under it. */
export async function readAll(dc, names) {
  const parts = await readEach(names, async name => name.endsWith('/') ? readTree(dc, name) : [await read(dc, name)]);
  return [...new Map(parts.flat().filter(Boolean).map(entry => [entry.Key, entry])).values()];
}
