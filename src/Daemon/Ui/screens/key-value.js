// One key. Read-only until the user edits it; never overwrites a concurrent change.
import { h } from '../core/view.js';
import { call, path } from '../core/api.js';
import { otherWriter } from '../core/changes.js';
import { draftOf, dropDraft, keepDraft } from '../core/drafts.js';
import { apply, isCurrent, report } from '../core/key-writes.js';
import { go, keyLink } from '../core/place.js';
import { writing } from '../core/rights.js';
import { addressable, open, read, valueOf } from '../core/store.js';
import { turns } from '../core/turns.js';
import { catchUp } from '../core/watch.js';
import { bytes, count } from '../core/words.js';
import { diff } from '../parts/text-diff.js';
import { notice } from '../parts/notice.js';
import { facts, hex, json, save as download } from '../parts/text-facts.js';
import { keyHistory } from './key-history.js';
import '../parts/code-text.js';

const nameOf = key => key.slice(key.lastIndexOf('/', key.length - 2) + 1);
const folderOf = key => key.slice(0, key.lastIndexOf('/', key.length - 2) + 1);

/** The commands and most clients address a key by its URL. */
export const nameRule = 'The commands cannot read a key whose name starts with "/", or contains "//", a segment "." or "..", or an invisible character.';

/** @param draw re-renders the screen */
export function keyValue({ dc, signal, draw }) {
  let key = null, entry = null, theirs = null, holder = null, fault = null, busy = null;
  const turn = turns(), past = keyHistory({ dc, signal, draw, reload: look });

  async function show(next) {
    key = next;
    entry = theirs = holder = fault = null;
    past.show(null);
    if (key !== null) await look();
  }

  /** Reads the key. An open draft keeps its base version. */
  async function look() {
    const asked = key, counts = turn();
    let found;
    try {
      found = await read(dc, asked, signal) ?? { Key: asked, gone: true, text: '', bytes: new Uint8Array() };
    } catch (problem) {
      if (asked === key && !signal.aborted && !entry) { fault = problem; draw(); }
      return;
    }
    if (asked !== key || signal.aborted || busy === key || !counts()) return;
    fault = null;
    const draft = draftOf(dc, key);
    // A save with an unknown outcome has turned out to be applied.
    if (draft?.isSent && !found.gone && found.text === draft.text) dropDraft(dc, key);
    const base = draftOf(dc, key)?.entry ?? found;
    entry = isCurrent(base, found) ? found : base;
    theirs = entry === found ? null : found;
    draw();
    whoHolds();
    past.look();
  }

  async function whoHolds() {
    const session = entry?.Session;
    if (!session) holder = null;
    else if (holder?.ID !== session) {
      const found = (await call(`session/info/${path(session)}`, { query: { dc }, signal }).catch(() => null))?.data?.[0] ?? { ID: session };
      if (entry?.Session !== session) return;
      holder = found;
      draw();
    }
  }

  const access = () => entry.gone && !draftOf(dc, key) && !addressable(key) ? { disabled: true, title: nameRule } : writing(dc, 'key', key);

  function edit() {
    if (!entry || entry.text === null || draftOf(dc, key) || access().disabled) return;
    keepDraft(dc, key, { text: entry.text, entry });
    draw();
    document.querySelector('.value textarea')?.focus();
  }

  /** Writes the key, or deletes it for null. Resolves to the outcome. */
  async function write(to) {
    busy = key;
    draw();
    const outcome = await apply(dc, [{ Key: key, from: entry.gone ? null : entry, to }]);
    busy = null;
    // Ignore reads that started before the write, because they are stale.
    turn()();
    catchUp();
    return outcome;
  }

  async function save() {
    const draft = draftOf(dc, key), before = entry, saved = key;
    const outcome = await write({ Value: valueOf(draft.text, before.ends), Flags: before.Flags ?? 0, TTL: before.TTL }), latest = draftOf(dc, saved);
    if (outcome.done.length) {
      // Text typed while the write was in flight becomes the next draft.
      const written = open(outcome.done[0].from);
      if (!latest || latest.text === draft.text) dropDraft(dc, saved);
      else keepDraft(dc, saved, { text: latest.text, entry: written });
      if (key === saved) entry = written;
    } else if (latest && outcome.unsure.length) {
      keepDraft(dc, saved, { ...latest, isSent: true });
    }
    report(dc, outcome, before.gone ? 'Created' : 'Saved', nameOf(saved));
  }

  async function erase() {
    const erased = key, outcome = await write(null);
    report(dc, outcome, 'Deleted', nameOf(erased));
    if (outcome.done.length && key === erased && !signal.aborted) go(keyLink(dc, folderOf(erased)));
  }

  function discard() {
    dropDraft(dc, key);
    if (theirs) entry = theirs;
    theirs = null;
    draw();
  }

  function rebase() {
    keepDraft(dc, key, { text: draftOf(dc, key).text, entry: theirs });
    entry = theirs;
    theirs = null;
    draw();
  }

  const type = event => { keepDraft(dc, key, { text: event.target.value, entry }); draw(); };

  function view() {
    if (fault) return h('section', { key: 'value', class: 'value' }, notice(fault.kind, fault.message, { needs: `key:read on "${key}"` }));
    if (!entry) return h('section', { key: 'value', class: 'value' }, notice('loading'));
    const draft = draftOf(dc, key), differs = draft && (draft.text !== (entry.text ?? '') || entry.gone), { disabled, title } = access(), able = !disabled && !busy;
    return h('section', { key: 'value', class: 'value', 'aria-label': 'Value' },
      h('header', {},
        h('a', { class: 'back', href: keyLink(dc, folderOf(key)) }, 'Back'),
        h('h2', {}, nameOf(key) || '(empty)'),
        draft
          ? [h('button', { onclick: discard }, 'Discard'), h('button', { class: 'main', 'data-save': true, disabled: !differs || !!theirs || !able, onclick: save }, 'Save')]
          : [h('button', { class: 'plain', 'aria-expanded': String(past.isOpen), onclick: () => { past.show(past.isOpen ? null : key); draw(); } }, 'History'),
            !entry.gone && [h('button', { class: 'plain', onclick: () => download(nameOf(key), [entry.bytes]) }, 'Download'), h('button', { class: 'plain', disabled: !able, title, onclick: erase }, 'Delete')],
            entry.text !== null && h('button', { disabled: !able, title, onclick: edit }, entry.gone ? 'Create' : 'Edit')]),
      !draft && past.view(),
      entry.gone && !draft ? notice('missing', key, { title: 'No such key' })
        : draft ? h('textarea', { value: draft.text, spellcheck: 'false', autocapitalize: 'off', autocomplete: 'off', 'aria-label': 'Text', oninput: type })
          : entry.text === null ? [h('p', { class: 'soft' }, 'This value cannot be edited safely as text.'), h('pre', { class: 'bytes' }, hex(entry.bytes))]
            : h('code-text', { text: entry.text }),
      theirs && h('div', { class: 'theirs', role: 'alert' },
        h('h3', {}, entry.gone ? 'A key with this name already exists' : `${otherWriter()} ${theirs.gone ? 'deleted' : 'changed'} this key while you were editing`),
        !theirs.gone && (theirs.text === null ? h('p', {}, 'The value is no longer text.') : diff(entry.text ?? '', theirs.text)),
        theirs.text !== null && h('button', { onclick: rebase }, 'Compare my text with theirs')),
      differs && !theirs && h('div', { class: 'changes' }, h('h3', {}, entry.gone ? 'New key' : 'Changes to save'), diff(entry.text ?? '', draft.text)),
      !entry.gone && facts([bytes(entry.bytes.length), entry.ends === '\r\n' && 'Windows line endings preserved', json(draft?.text ?? entry.text), entry.Flags && `flags ${entry.Flags}`,
        entry.TTL && `TTL ${entry.TTL}`,
        entry.Session && holder && `locked by ${holder.Name || `session ${holder.ID}`}${holder.Node ? ` on ${holder.Node}` : ''}`, `modified at index ${count(entry.ModifyIndex)}`]));
  }

  return { show, look, view, edit, get key() { return key; } };
}
