// The latest writes under a folder, which need not exist any more. Restores the keys of a write to their state before it.
import { h } from '../core/view.js';
import { call } from '../core/api.js';
import { keyLink } from '../core/place.js';
import { may, writing } from '../core/rights.js';
import { addressable, open, read } from '../core/store.js';
import { turns } from '../core/turns.js';
import { lacksRule, noRule, plan, readHistory, restore } from '../core/versions.js';
import { count, many } from '../core/words.js';
import { difference, origin } from '../parts/version.js';

const mostVersions = 5000, mostWrites = 100, mostCompared = 20;
const outcomes = { create: 'is recreated', update: 'is changed', delete: 'is deleted', skip: 'is skipped because of a lock' };

export const historyLink = (dc, folder) => `${keyLink(dc, folder)}?history`;

/** Returns the only key of a write, or the deepest folder that has all its keys. */
function scopeOf(versions) {
  let name = versions[0].Key;
  if (versions.length === 1) return { name, recurse: false };
  // A key that ends with a slash is itself a candidate: it marks its folder.
  const isCommon = () => name.endsWith('/') && versions.every(version => version.Key.startsWith(name));
  while (name && !isCommon()) name = name.slice(0, name.slice(0, -1).lastIndexOf('/') + 1);
  return { name, recurse: true };
}

/** Groups versions, which are sorted by index, into writes. Versions without a time precede the history. */
function writesOf(all, folder) {
  const groups = [...Map.groupBy(all.filter(version => version.Time), version => version.Index).values()];
  return groups.slice(0, mostWrites).map(versions => {
    // The limit may have cut off some keys of the last write.
    const isCut = all.length === mostVersions && versions.at(-1) === all.at(-1);
    const scope = isCut ? { name: folder, recurse: true } : scopeOf(versions), deleted = versions.filter(version => version.Deleted).length;
    const action = deleted === versions.length ? 'Deleted' : deleted ? 'Set and deleted' : 'Set';
    const words = scope.recurse ? `${action} ${isCut ? 'at least ' : ''}${many(versions.length, 'key')}${scope.name && ` in ${scope.name}`}` : `${action} ${scope.name}`;
    return { ...versions[0], scope, words };
  });
}

/** @param draw re-renders the screen */
export function folderHistory({ dc, signal, draw }) {
  let folder = null, writes = null, index = 0, fault = null, covered = [], selected = null, preview = null;
  const turn = turns(), previewTurn = turns();

  /** Opens the panel for a folder, or closes it for null. */
  function show(next) {
    if (next === folder) return;
    folder = next;
    writes = fault = selected = preview = null;
    covered = [];
    look();
  }

  async function look() {
    const asked = folder, counts = turn();
    if (asked === null) return;
    let reply, problem = null, rules = [];
    try {
      reply = await readHistory(dc, { name: asked, recurse: true }, { keys: '', limit: mostVersions }, signal);
    } catch (failure) {
      problem = lacksRule(failure) ? noRule('folder') : failure.message;
      // A deleted folder is in no listing, so its rule is the only link to it. The hint is optional, and needs a permission.
      if (lacksRule(failure) && may(dc, 'read', 'operator')) rules = (await call('operator/kv-history', { query: { dc }, signal }).catch(() => null))?.data ?? [];
    }
    if (asked !== folder || signal.aborted || !counts()) return;
    const isNew = reply?.index !== index;
    fault = problem;
    covered = rules.map(rule => rule.Prefix).filter(prefix => prefix.startsWith(asked)).map(prefix => prefix.replace(/([^/])$/, '$1/'));
    writes = reply ? writesOf(reply.data, asked) : null;
    index = reply?.index ?? 0;
    if (isNew) prepare();
    draw();
  }

  /** Plans the rollback of the selected write, and reads the values of its first changes. */
  async function prepare() {
    const write = writes?.find(each => each.Index === selected), counts = previewTurn();
    if (!write) return;
    const at = write.Index - 1;
    let result;
    try {
      const { Index, Changes } = await plan(dc, write.scope, at, signal);
      const compared = await Promise.all(Changes.slice(0, mostCompared).map(async change => {
        if (change.Action === 'skip' || !addressable(change.Key)) return change;
        const [now, then] = await Promise.all([change.Action === 'create' ? null : read(dc, change.Key, signal), readHistory(dc, { name: change.Key }, { at }, signal)]);
        return { ...change, values: [now, then.data.map(open)[0] ?? null] };
      }));
      result = { Index, compared, total: Changes.length, changing: Changes.filter(change => change.Action !== 'skip').length };
    } catch (failure) {
      result = { fault: failure.kind === 'denied' ? `Restoring requires key:write on "${write.scope.name}".` : failure.message };
    }
    if (signal.aborted || selected !== write.Index || !counts()) return;
    preview = result;
    draw();
  }

  function select(next) {
    selected = next;
    preview = null;
    prepare();
    draw();
  }

  async function restoreBefore(write) {
    const { Index } = preview;
    select(null);
    await restore(dc, write.scope, write.Index - 1, Index);
    await look();
  }

  function details(write) {
    if (!preview || preview.fault) return h('p', { class: 'soft' }, preview?.fault ?? 'Loading…');
    const { compared, total, changing } = preview, { disabled, title } = writing(dc, 'key', write.scope.name);
    if (!total) return h('p', { class: 'soft' }, 'Nothing differs from the state before this write.');
    return [
      h('p', {}, `Restoring ${write.scope.name || 'all keys'} to the state before this write also reverts later writes there.`),
      h('button', { class: 'main', disabled: disabled || !changing, title, onclick: () => restoreBefore(write) }, `Restore ${many(changing, 'key')}`),
      compared.map(change => [
        h('h4', {}, h('code', {}, change.Key), ` ${change.Purged ? 'is skipped because its history was purged' : outcomes[change.Action]}`),
        change.values && difference(...change.values)]),
      total > compared.length && h('p', { class: 'soft' }, `… and ${count(total - compared.length)} more`),
    ];
  }

  function row(write) {
    const isOpen = selected === write.Index;
    return h('li', { key: write.Index },
      h('div', {}, h('b', {}, write.words),
        h('button', { class: 'plain', 'aria-expanded': String(isOpen), 'aria-label': `Review: ${write.words}`, onclick: () => select(isOpen ? null : write.Index) }, 'Review')),
      h('p', { class: 'excerpt' }, origin(write)),
      isOpen && h('section', { class: 'details' }, details(write)));
  }

  const view = () => h('section', { key: 'history', class: 'value', 'aria-label': 'Folder history' },
    h('header', {}, h('a', { class: 'back', href: keyLink(dc, folder) }, 'Back'), h('h2', {}, `History of ${folder || 'all keys'}`)),
    writes?.length ? h('section', { class: 'history' }, h('h3', {}, 'Latest writes'), h('ol', {}, writes.map(row)))
      : h('p', { class: 'soft' }, covered.length ? 'History is recorded for these folders:' : fault ?? (writes ? 'No writes are retained.' : 'Loading…')),
    covered.map(prefix => h('p', {}, h('a', { href: historyLink(dc, prefix) }, prefix))));

  return { show, look, view, get isOpen() { return folder !== null; } };
}
