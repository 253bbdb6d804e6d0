// Bulk KV operations: export, import and delete.
import { h } from '../core/view.js';
import { changed } from '../core/changes.js';
import { parse, stringify } from '../core/json.js';
import { apply, holds, mostTogether, removeAll, report } from '../core/key-writes.js';
import { addressable, readAll, readEach, readTree } from '../core/store.js';
import { list, many } from '../core/words.js';
import { confirm, openDialog } from '../parts/dialog.js';
import { save as download } from '../parts/text-facts.js';

/** Deleting more keys than this requires typing a name. */
const careful = 20;

/** Downloads the entries in the "kv export" format. */
function exported(entries, name) {
  const all = entries.map(({ Key, Flags, Value, TTL }) => ({ key: Key, flags: Flags, value: Value ?? '', ttl: TTL }));
  download(`${name.replaceAll('/', '-').replace(/-$/, '') || 'keys'}.json`, [`${stringify(all, '\t')}\n`], 'application/json');
}

export async function exportKeys(dc, names, folder) {
  const entries = await readAll(dc, names);
  exported(entries, folder);
  changed(`Exported ${many(entries.length, 'key')}`);
}

/** Resolves to true if none of the keys is left. */
export async function deleteKeys(dc, names, folder) {
  const entries = await readAll(dc, names), number = many(entries.length, 'key'), isExported = entries.length > mostTogether;
  if (!entries.length) {
    changed('Nothing to delete: the keys no longer exist');
    return true;
  }
  const scope = names.length === 1 && names[0].endsWith('/') ? `All keys that begin with ${names[0]}` : list(names.map(name => name.slice(folder.length)));
  const sure = await confirm({
    title: `Delete ${number} in ${dc}?`,
    words: `${scope}.${isExported ? ' The keys are first exported to a file that "kv import" can restore.' : ''}`,
    typed: entries.length > careful ? (names.length === 1 ? names[0] : folder || dc) : undefined,
    action: `Delete ${number}`,
  });
  if (!sure) return false;
  if (isExported) exported(entries, folder);
  const outcome = await removeAll(dc, names, entries);
  report(dc, outcome, 'Deleted');
  return !outcome.left.length;
}

/** Returns the entries of a text in the "kv export" format, or null. As in "kv import", the last entry for a key takes precedence. */
function parseExport(text) {
  try {
    const all = parse(text).map(({ key, flags, value, ttl }) => ({ Key: key, Flags: flags ?? 0, Value: value ?? '', TTL: ttl || undefined }));
    if (!all.every(({ Key, Flags, Value }) => typeof Key === 'string' && Key && typeof Value === 'string' && /^\d+$/.test(Flags) && BigInt(`${Flags}`) < 2n ** 64n)) return null;
    if (all.some(({ TTL }) => TTL && typeof TTL !== 'string')) return null;
    return [...new Map(all.map(entry => [entry.Key, { ...entry, Value: btoa(atob(entry.Value)) }])).values()];
  } catch {
    return null;
  }
}

/** Previews the changes of a file before applying them. */
export async function importKeys(dc, file) {
  const wanted = parseExport(await file.text());
  if (!wanted) return changed(`${file.name} is not a KV export. It must be a JSON array of objects with a "key", a "value" in Base64, and optionally numeric "flags" and a "ttl" such as "1h".`);
  const prefixes = [...new Set(wanted.map(({ Key }) => Key.slice(0, Key.indexOf('/') + 1) || Key))];
  const known = new Map((await readEach(prefixes, prefix => readTree(dc, prefix))).flat().map(entry => [entry.Key, entry]));
  const fresh = wanted.filter(({ Key }) => !known.has(Key));
  const other = wanted.filter(entry => known.has(entry.Key) && !holds(known.get(entry.Key), entry));
  const unreadable = fresh.map(({ Key }) => Key).filter(key => !addressable(key));
  const chosen = await openDialog('Import keys', close => [
    h('h2', {}, `Import ${file.name} into ${dc}?`),
    h('p', {}, `${many(fresh.length, 'key')} would be created, ${wanted.length - fresh.length - other.length} already exist with the same value.`),
    other.length > 0 && h('p', {}, `${many(other.length, 'key')} would be overwritten: ${list(other.map(({ Key }) => Key))}.`),
    unreadable.length > 0 && h('p', {}, `The commands cannot read ${list(unreadable)}, because a URL cannot express such a name.`),
    h('footer', {},
      h('button', { onclick: () => close() }, 'Cancel'),
      other.length > 0 && h('button', { onclick: () => close([...fresh, ...other]) }, 'Import all'),
      h('button', { class: 'main', disabled: !fresh.length, onclick: () => close(fresh) }, 'Import new keys')),
  ]);
  if (chosen) report(dc, await apply(dc, chosen.map(to => ({ Key: to.Key, from: known.get(to.Key) ?? null, to }))), 'Imported');
}
