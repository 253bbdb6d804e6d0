// KV writes of one key or many. They use check-and-set, report exactly what they did, and return the changes that undo it.
// A change is {Key, from, to}: the entry as it was read, and the wanted {Value, Flags, TTL}. Null stands for a key that does not exist.
import { call } from './api.js';
import { PartialUndo, changed, otherWriter, rethrowUnlessApplied } from './changes.js';
import { addressable, bytesOf, keyPath, read, readAll, transact } from './store.js';
import { count, list, many } from './words.js';

/** The maximum number of operations in a transaction on Consul's servers. */
export const mostTogether = 64;
/** The largest size in bytes that safely fits in a transaction. */
const mostBytes = 380_000;
/** No key has this index. It marks an entry whose write returned none, so that a later change compares the content instead. */
const unknownIndex = 1;

const sizeOf = ({ Key, to }) => 3 * Key.length + (to?.Value?.length ?? 0);
const contentOf = entry => entry && JSON.stringify([entry.Value ?? '', String(entry.Flags), entry.TTL]);
export const holds = (entry, wanted) => contentOf(entry) === contentOf(wanted);
/** Returns whether an entry that was read or written earlier is still the current one. */
export const isCurrent = (earlier, now) =>
  earlier?.ModifyIndex === unknownIndex ? holds(now, earlier) : earlier?.ModifyIndex === now?.ModifyIndex;
const inverse = ({ Key, from, to }, written) =>
  ({ Key, from: to && { ...to, Key, ModifyIndex: written?.ModifyIndex ?? unknownIndex }, to: from });
const deletion = from => ({ Key: from.Key, from, to: null });
const operationOf = ({ Key, from, to }) => ({
  Verb: to ? 'cas' : 'delete-cas', Key, Index: from?.ModifyIndex ?? 0,
  ...to && { Value: to.Value ?? '', Flags: to.Flags, TTL: to.TTL },
});

/**
 * done, unsure: the inverses of the changes that were applied, and that may have been. left: the changes that are not known to be applied.
 * conflicts: the keys that were modified concurrently. error: the failure that stopped the rest. writes: the applied batches.
 */
const outcomeWith = fields => ({ done: [], unsure: [], left: [], conflicts: [], error: null, writes: 0, ...fields });

function takeBatch(pending) {
  let end = 1, size = sizeOf(pending[0]);
  while (end < Math.min(pending.length, mostTogether) && (size += sizeOf(pending[end])) < mostBytes) end++;
  return pending.splice(0, end);
}

/** Resolves to the written entries, or to null after a concurrent change. */
async function send(dc, batch) {
  const [{ Key, from, to }] = batch;
  if (sizeOf(batch[0]) < mostBytes || !addressable(Key)) return transact(dc, batch.map(operationOf));
  // The largest values do not fit in a transaction, which encodes them in Base64. This endpoint returns no index.
  const query = { dc, cas: from?.ModifyIndex ?? 0, flags: to.Flags, ttl: to.TTL };
  return (await call(keyPath(Key), { method: 'PUT', query, body: bytesOf(to.Value) })).data ? [] : null;
}

/**
 * Resolves to {written}, or to {current} with the entries that made the batch fail. A browser resends a request whose connection was
 * reset, so a batch can also be rejected because of its own first attempt.
 */
async function applyBatch(dc, batch) {
  let current;
  const isApplied = async () => {
    current = await Promise.all(batch.map(({ Key }) => read(dc, Key)));
    return current.every((entry, at) => holds(entry, batch[at].to));
  };
  const written = await send(dc, batch).catch(error => rethrowUnlessApplied(error, isApplied).then(() => current));
  return written ? { written } : await isApplied() ? { written: current } : { current };
}

/**
 * Applies changes in as few transactions as possible, and resolves to the outcome.
 * @param skipsConflicts whether to continue with the other keys after a concurrent change
 */
export async function apply(dc, changes, skipsConflicts = false) {
  const outcome = outcomeWith(), pending = [...changes];
  while (pending.length && !outcome.error && (skipsConflicts || !outcome.conflicts.length)) {
    const batch = takeBatch(pending), { written, current, error } = await applyBatch(dc, batch).catch(failure => ({ error: failure }));
    if (error) {
      Object.assign(outcome, { error, unsure: error.isUnknown ? batch.map(change => inverse(change)) : [] });
      pending.unshift(...batch);
    } else if (written) {
      outcome.writes++;
      outcome.done.push(...batch.map(change => inverse(change, written.find(entry => entry?.Key === change.Key))));
    } else {
      // Retrying a batch in which no index differs could fail forever.
      const isExplained = batch.some(({ from }, at) => from?.ModifyIndex !== current[at]?.ModifyIndex), retried = [];
      batch.forEach((change, at) => {
        if (isExplained && isCurrent(change.from, current[at])) retried.push({ ...change, from: current[at] });
        else if (skipsConflicts && holds(current[at], change.to)) outcome.done.push(inverse(change, current[at]));
        else { outcome.conflicts.push(change.Key); outcome.left.push(change); }
      });
      pending.unshift(...retried);
    }
  }
  return { ...outcome, left: [...outcome.left, ...pending] };
}

/**
 * Deletes the selected keys and folders, if possible in one write, which is whole and which the history restores as one.
 * @param seen their entries, as the user confirmed them
 * @returns the outcome, whose `conflicts` were deleted too if nothing is `left`
 */
export async function removeAll(dc, names, seen) {
  const changes = seen.map(deletion), folders = names.filter(name => name.endsWith('/'));
  if (changes.length <= mostTogether) return apply(dc, changes);
  if (names.length + folders.length > mostTogether) return removeMany(dc, names, seen);
  const known = new Map(seen.map(entry => [entry.Key, entry])), isUnseen = entry => known.get(entry.Key)?.ModifyIndex !== entry.ModifyIndex;
  const unseen = (await readAll(dc, names)).filter(isUnseen), modified = unseen.filter(({ Key }) => known.has(Key));
  if (modified.length) return outcomeWith({ left: changes, conflicts: modified.map(({ Key }) => Key) });
  // Keys that were created since the confirmation stay.
  if (unseen.length) return apply(dc, changes);
  // Deleting a tree has no condition, so the transaction also returns what it deletes: a write in the last moment can be restored too.
  const keys = changes.filter(({ Key }) => !folders.some(folder => Key.startsWith(folder)));
  const operations = [...keys.map(operationOf), ...folders.flatMap(Key => [{ Verb: 'get-tree', Key }, { Verb: 'delete-tree', Key }])];
  const isApplied = async () => !(await readAll(dc, names)).length;
  const inverses = () => [...known.values()].map(entry => inverse(deletion(entry)));
  try {
    const deleted = await transact(dc, operations).catch(error => rethrowUnlessApplied(error, isApplied).then(() => []));
    if (!deleted) return await apply(dc, changes);
    const late = deleted.filter(isUnseen);
    late.forEach(entry => known.set(entry.Key, entry));
    return outcomeWith({ done: inverses(), conflicts: late.map(({ Key }) => Key) });
  } catch (error) {
    return outcomeWith({ error, left: changes, unsure: error.isUnknown ? inverses() : [] });
  }
}

/** Deletes more names than fit in one transaction. That is still one write if they are all that their folder holds. */
async function removeMany(dc, names, seen) {
  const folder = names[0].replace(/[^/]*\/?$/, ''), isInFolder = folder && names.every(name => name.startsWith(folder));
  const whole = isInFolder && await removeAll(dc, [folder], seen);
  // A token may write each key, but not the whole folder.
  return whole && (whole.done.length || whole.error?.kind !== 'denied') ? whole : apply(dc, seen.map(deletion));
}

const reasonOf = ({ error, conflicts }) => error?.message ?? `${otherWriter()} changed ${list(conflicts)}.`;
const shareOf = (number, total) => `${count(number)} of ${many(total, 'key')}`;

function describe(outcome, verb, name) {
  const { done, unsure, left, conflicts } = outcome, total = done.length + left.length, subject = name ?? many(total, 'key');
  const including = conflicts.length ? `, including ${list(conflicts)}, which another client had just written` : '';
  const parts = outcome.writes > 1 && verb === 'Deleted' ? `, in ${outcome.writes} writes that the history lists separately` : '';
  if (!left.length) return `${verb} ${subject}${including}${parts}`;
  const reason = reasonOf(outcome), possibly = unsure.length ? `, and possibly ${count(unsure.length)} more` : '';
  if (done.length) return `${verb} ${shareOf(done.length, total)}${possibly}. ${reason}`;
  if (unsure.length) return `Unconfirmed for ${unsure.length < total ? shareOf(unsure.length, total) : subject}. ${reason}`;
  return `Nothing was ${verb.toLowerCase()}. ${reason}`;
}

/** An undo restores every key that it can, because it may hold the only copy. Another attempt continues with the remaining keys. */
function undoOf(dc, changes) {
  let rest = changes;
  return async () => {
    const outcome = await apply(dc, rest, true), undone = changes.length - outcome.left.length;
    rest = outcome.left;
    if (!rest.length) return true;
    if (undone) throw new PartialUndo(`Undone for ${shareOf(undone, changes.length)}. ${reasonOf(outcome)}`, { cause: outcome.error });
    if (outcome.error) throw outcome.error;
    return false;
  };
}

/**
 * Reports an outcome, and offers to undo every change that was or may have been applied.
 * @param verb such as "Deleted"
 * @param name the name of a single key; omitted to count the keys
 */
export function report(dc, outcome, verb, name) {
  const undoable = [...outcome.done, ...outcome.unsure];
  changed(describe(outcome, verb, name), undoable.length ? undoOf(dc, undoable) : undefined, outcome.unsure.length > 0);
}
