// Reads of KV history, and rollbacks. A rollback uses check-and-set, so it never overwrites a concurrent change.
import { Failure, call, path } from './api.js';
import { PartialUndo, changed, failed } from './changes.js';
import { addressable } from './store.js';
import { catchUp } from './watch.js';
import { list, many } from './words.js';

/** @param scope `{ name, recurse }`: one key, or all keys with a prefix */
function request(route, dc, { name, recurse }, query, options) {
  if (name && !addressable(name)) return Promise.reject(new Failure('refused', 'The history is unavailable, because a URL cannot express this name.'));
  return call(`${route}/${path(...name.split('/'))}`, { query: { dc, recurse: recurse ? '' : undefined, ...query }, ...options });
}

export const readHistory = (dc, scope, query, signal) => request('kv-history', dc, scope, query, { signal });

export const lacksRule = failure => failure.text?.includes('no history rule');
export const noRule = what => `No history is recorded for this ${what}. An operator can enable it with "consul-fast operator kv-history set".`;

/** Resolves to `{ Index, Changes }`: what a rollback would change, and its condition. */
export const plan = async (dc, scope, at, signal) => (await request('kv-rollback', dc, scope, { at, 'dry-run': '' }, { method: 'PUT', isWrite: false, signal })).data;

/** Resolves to {index, number, skips}: the rollback, its number of keys, and a sentence on skipped keys. Null if a key changed after `cas`. */
async function rollBack(dc, scope, at, cas) {
  const { status, data } = await request('kv-rollback', dc, scope, { at, cas }, { method: 'PUT' });
  if (status === 409) return null;
  const skipped = data.Changes.filter(change => change.Action === 'skip').map(change => change.Key);
  if (!scope.recurse && skipped.length) throw new Error('the key is locked, or was locked in that version');
  return { index: data.Index, number: many(data.Changes.length - skipped.length, 'key'), skips: skipped.length ? `. Skipped because of a lock or purge: ${list(skipped)}` : '' };
}

/** Restores the state at index `at`, reports the outcome and offers to undo it. `current` is an index of the state that the user saw. */
export async function restore(dc, scope, at, current) {
  const name = scope.name || 'all keys';
  try {
    const done = await rollBack(dc, scope, at, current);
    if (!done) changed(`${name} has changed since the preview. Review it again.`);
    else changed(`Restored ${name}${scope.recurse ? `: ${done.number}${done.skips}` : ''}`, () => undo(dc, scope, done.index));
  } catch (problem) {
    failed(problem, `${name} was not restored`);
  }
  catchUp();
}

async function undo(dc, scope, index) {
  const done = await rollBack(dc, scope, index - 1, index);
  if (done?.skips) throw new PartialUndo(`Undone for ${done.number}${done.skips}`);
  return !!done;
}
