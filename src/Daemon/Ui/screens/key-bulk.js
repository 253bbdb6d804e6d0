// Bulk KV operations: export, import and delete. Every write uses check-and-set.
import { h } from '../core/view.js';
import { changed } from '../core/changes.js';
import { parse, stringify } from '../core/json.js';
import { changeAll, read, readTree } from '../core/store.js';
import { list, many } from '../core/words.js';
import { confirm, openDialog } from '../parts/dialog.js';
import { save as download } from '../parts/text-facts.js';

/** Deleting more than `careful` keys requires typing a name. Above `undoable`, the keys can be restored only from an export file. */
const careful = 20, undoable = 64;

/** Reads the entries for the selected names. A folder expands to all keys under it. */
async function entriesOf(dc, keys) {
  const parts = await Promise.all([...keys].map(async key => key.endsWith('/') ? readTree(dc, key) : [await read(dc, key)]));
  return parts.flat().filter(Boolean);
}

/** Downloads the entries in the "kv export" format. */
function exported(entries, name) {
  const all = entries.map(({ Key, Flags, Value }) => ({ key: Key, flags: Flags, value: Value ?? '' }));
  download(`${name.replaceAll('/', '-').replace(/-$/, '') || 'keys'}.json`, [`${stringify(all, '\t')}\n`], 'application/json');
}

export async function exportKeys(dc, keys, folder) {
  const entries = await entriesOf(dc, keys);
  exported(entries, folder);
  changed(`Exported ${many(entries.length, 'key')}`);
}

export async function deleteKeys(dc, keys, folder) {
  const entries = await entriesOf(dc, keys), number = many(entries.length, 'key'), names = [...keys];
  if (!entries.length) return changed('Nothing to delete: the keys no longer exist');
  const scope = names.length === 1 && names[0].endsWith('/') ? `All keys that begin with ${names[0]}` : list(names.map(name => name.slice(folder.length)));
  const sure = await confirm({
    title: `Delete ${number} in ${dc}?`,
    words: `${scope}.${entries.length > undoable ? ' The keys are first exported to a file that "kv import" can restore.' : ''}`,
    typed: entries.length > careful ? (names.length === 1 ? names[0] : folder || dc) : undefined,
    action: `Delete ${number}`,
  });
  if (!sure) return;
  if (entries.length > undoable) exported(entries, folder);
  const done = await changeAll(dc, entries.map(({ Key, ModifyIndex }) => ({ Verb: 'delete-cas', Key, Index: ModifyIndex })));
  const back = entries.slice(0, done.length).map(({ Key, Value, Flags, TTL }) => ({ Verb: 'cas', Key, Value: Value ?? '', Flags, Index: 0, ...TTL && { TTL } }));
  changed(
    done.length === entries.length ? `Deleted ${number}` : `Deleted ${done.length} of ${number}: stopped because another client changed a key`,
    done.length > 0 && done.length <= undoable ? async () => (await changeAll(dc, back)).length === back.length : undefined);
}

/** Reads a file in the "kv export" format, and previews the changes before applying them. */
export async function importKeys(dc, file) {
  let wanted;
  try {
    wanted = parse(await file.text()).map(({ key, flags, value }) => ({ Key: key, Flags: flags ?? 0, Value: value ?? '' }));
    if (wanted.some(({ Key, Value }) => typeof Key !== 'string' || !Key || typeof Value !== 'string')) throw new Error('an entry has no key, or a value that is not a string');
    wanted.forEach(({ Value }) => atob(Value));
  } catch (fault) {
    return changed(`${file.name} is not a KV export: ${fault.message}`);
  }
  const known = new Map((await Promise.all([...new Set(wanted.map(({ Key }) => Key.slice(0, Key.indexOf('/') + 1) || Key))].map(prefix => readTree(dc, prefix)))).flat().map(entry => [entry.Key, entry]));
  const fresh = wanted.filter(({ Key }) => !known.has(Key));
  const other = wanted.filter(({ Key, Value, Flags }) => known.has(Key) && ((known.get(Key).Value ?? '') !== Value || known.get(Key).Flags !== Flags));
  const chosen = await openDialog('Import keys', close => [
    h('h2', {}, `Import ${file.name} into ${dc}?`),
    h('p', {}, `${many(fresh.length, 'key')} would be created, ${wanted.length - fresh.length - other.length} already exist with the same value.`),
    other.length > 0 && h('p', {}, `${many(other.length, 'key')} would be overwritten: ${list(other.map(({ Key }) => Key))}.`),
    h('footer', {},
      h('button', { onclick: () => close() }, 'Cancel'),
      other.length > 0 && h('button', { onclick: () => close([...fresh, ...other]) }, 'Import all'),
      h('button', { class: 'main', disabled: !fresh.length, onclick: () => close(fresh) }, 'Import new keys')),
  ]);
  if (!chosen) return;
  const done = await changeAll(dc, chosen.map(entry => ({ Verb: 'cas', ...entry, Index: known.get(entry.Key)?.ModifyIndex ?? 0 })));
  const undo = done.map(({ Key, ModifyIndex }) => known.has(Key)
    ? { Verb: 'cas', Key, Value: known.get(Key).Value ?? '', Flags: known.get(Key).Flags, TTL: known.get(Key).TTL, Index: ModifyIndex }
    : { Verb: 'delete-cas', Key, Index: ModifyIndex });
  changed(done.length === chosen.length ? `Imported ${many(done.length, 'key')}` : `Imported ${done.length} of ${many(chosen.length, 'key')}: stopped because another client changed a key`,
    done.length > 0 && done.length <= undoable ? async () => (await changeAll(dc, undo)).length === undo.length : undefined);
}
