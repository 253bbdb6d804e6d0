// The KV browser: folders and keys on one side, the selected value on the other.
import { h, render } from '../core/view.js';
import { changed, onChange } from '../core/changes.js';
import { draftCount, draftOf, keepDraft } from '../core/drafts.js';
import { Folder, hasWord, search } from '../core/folder.js';
import { bind } from '../core/keys.js';
import { go, here, keyLink, link, note, onMove } from '../core/place.js';
import { onPulse, pulse } from '../core/pulse.js';
import { onRights } from '../core/rights.js';
import { shell } from '../core/shell.js';
import { addressable } from '../core/store.js';
import { catchUp, sleep } from '../core/watch.js';
import { count } from '../core/words.js';
import { empty, none, notice } from '../parts/notice.js';
import { folderHistory, historyLink } from './folder-history.js';
import { deleteKeys, exportKeys, importKeys } from './key-bulk.js';
import { keyValue, nameRule } from './key-value.js';
import '../parts/row-list.js';

export function show(host, { dc, signal }) {
  let folder = null, list = null, fault = null, text = '', scope = '', found = null, isWorking = false;
  let watching = new AbortController(), searching = new AbortController(), creating = false, marked = new Set(), marking = false;
  const value = keyValue({ dc, signal, draw }), past = folderHistory({ dc, signal, draw });

  function move() {
    const parts = here().names.slice(2), last = parts.at(-1);
    creating = last === 'create';
    const key = last === 'edit' && parts.length > 1 ? parts.slice(0, -1).join('/') : null;
    const now = key !== null ? key.slice(0, key.lastIndexOf('/', key.length - 2) + 1) : (creating ? [...parts.slice(0, -1), ''] : parts).join('/').replace(/([^/])$/, '$1/');
    if (now !== folder) {
      folder = now;
      marked = new Set();
      marking = false;
      follow();
      readSearch();
    } else if (here().query.has('filter')) {
      readSearch();
    } else {
      // A search continues while the user opens the folder's keys, so their addresses get it too.
      note('filter', text);
      note('in', scope);
    }
    if (key !== value.key) value.show(key);
    past.show(key === null && !creating && here().query.has('history') ? folder : null);
    draw();
  }

  function follow() {
    watching.abort();
    watching = new AbortController();
    fault = null;
    list = new Folder({
      dc, prefix: folder, signal: AbortSignal.any([signal, watching.signal]),
      // The folder's index changes with every value in it, so one blocking query covers both the list and the open key.
      onData() { fault = null; if (!!found !== needsServer()) seek(); draw(); if (value.key !== null) value.look(); past.look(); },
      onFault(now) { if (!list.items) { fault = now; draw(); } },
    });
  }

  /** The loaded names can be filtered only if they are all that the search covers. */
  const needsServer = () => !!text && !!list.items && (!!scope || !list.isSinglePage);

  /** Searches on the server, once the user stops typing. @param isRefresh whether to show the previous results until the search ends */
  async function seek(isRefresh = false) {
    searching.abort();
    searching = new AbortController();
    found = !needsServer() ? null : isRefresh && found?.done ? found : { keys: [], done: false };
    if (!found) return;
    const mine = AbortSignal.any([signal, searching.signal]), take = result => { if (!mine.aborted && (result.done || !found.done)) { found = result; draw(); } };
    await sleep(200, mine);
    await search({ dc, prefix: folder, word: text, scope, signal: mine, onData: take }).catch(problem => take({ keys: [], done: true, problem }));
  }

  function noMatch() {
    const again = (title, run) => h('p', {}, h('button', { onclick: () => { run(); host.querySelector('.search').focus(); } }, title));
    if (found?.problem?.kind === 'missing') return notice('refused', '', { title: 'HashiCorp Consul servers do not support this search' });
    if (found?.problem) return notice('refused', '', { title: 'The search failed', help: found.problem.message, action: again('Search again', () => set('filter', text)) });
    if (found && !found.done) return notice('loading');
    if (scope) return empty(scope === 'values' ? 'No name or value matches' : 'No name matches', null);
    return notice('missing', '', { title: 'No name matches', help: '', action: again('Search subfolders', () => set('in', 'below')) });
  }

  function readSearch() {
    text = here().query.get('filter') ?? '';
    scope = here().query.get('in') ?? '';
    seek();
  }

  function set(name, now) {
    note(name, now);
    readSearch();
    draw();
  }

  function draw() {
    if (folder === null) return;
    host.classList.toggle('reading', value.key !== null || creating || past.isOpen);
    // The elements on the right are keyed, so their input survives changes to the list.
    render(host, head(), h('div', { class: 'halves' }, rows(), creating ? creation() : value.key !== null ? value.view() : past.isOpen ? past.view() : h('section', { class: 'value none' }, h('p', { class: 'soft' }, 'Select a key to view it.'))));
  }

  const summary = ({ keys, done, hasMore }) => hasMore ? `The first ${count(keys.length)} matches; narrow the search to see others` : `${count(keys.length)} found${done ? '' : ' so far'}`;
  const places = [['', 'In this folder'], ['below', 'In subfolders'], ['values', 'In names and values']];
  const head = () => h('header', { class: 'head' },
    h('h1', { class: 'trail' }, h('a', { href: link(dc, 'kv') }, 'Keys'), folder.split('/').slice(0, -1).map((part, place, all) => [h('span', { class: 'slash' }, '/'), h('a', { href: keyLink(dc, [...all.slice(0, place + 1), ''].join('/')) }, part || '(empty)')])),
    h('input', { class: 'search', type: 'search', value: text, placeholder: 'Search keys', 'aria-label': 'Search keys', 'data-find': true, oninput: event => set('filter', event.target.value) }),
    text && h('select', { class: 'scope', 'aria-label': 'Search scope', value: scope, onchange: event => set('in', event.target.value) }, places.map(([name, title]) => h('option', { value: name }, title))),
    list?.items && !found?.problem && h('span', { class: 'soft' }, found ? summary(found) : `${count(list.items.length)}${list.whole ? '' : '+'} ${list.items.length === 1 ? 'entry' : 'entries'}`),
    h('div', { class: 'tools' }, marking ? [
      h('span', { class: 'soft' }, `${count(marked.size)} selected`),
      h('button', { disabled: !marked.size || isWorking, onclick: () => work('exported', exportKeys(dc, [...marked], folder)) }, 'Export'),
      h('button', { disabled: !marked.size || isWorking || !pulse.writes, onclick: deleteMarked }, 'Delete'),
      h('button', { class: 'plain', onclick: unmark }, 'Done'),
    ] : [
      h('a', { class: 'button plain', href: historyLink(dc, folder) }, 'Folder history'),
      h('button', { class: 'plain', onclick: () => { marking = true; draw(); } }, 'Select'),
      h('label', { class: 'button plain' }, 'Import', h('input', { type: 'file', accept: '.json', disabled: isWorking || !pulse.writes, onchange: event => { const [file] = event.target.files; event.target.value = ''; if (file) work('imported', importKeys(dc, file)); } })),
      h('a', { class: 'button', href: keyLink(dc, folder, 'create') }, 'New key'),
    ]));

  /** Awaits a bulk action. Each action reports its own writes, so an error here comes from the reads before them. */
  async function work(verb, action) {
    isWorking = true;
    draw();
    const result = await action.catch(problem => changed(`Nothing was ${verb}. ${problem.message}`));
    isWorking = false;
    draw();
    catchUp();
    return result;
  }

  async function deleteMarked() {
    const chosen = marked;
    if (await work('deleted', deleteKeys(dc, [...chosen], folder)) && marked === chosen) unmark();
  }

  function unmark() {
    marking = false;
    marked = new Set();
    draw();
  }

  let last = {};
  function select() {
    if (found) return found.keys;
    if (last.items !== list.items || last.text !== text) last = { items: list.items, text, shown: text ? list.items.filter(item => hasWord(item, text)) : list.items };
    return last.shown;
  }

  function rows() {
    if (fault) return notice(fault.kind, fault.message, { needs: `key:list on "${folder}"` });
    if (!list.items) return notice('loading');
    const shown = select();
    if (!shown.length && text) return noMatch();
    if (!shown.length) return none(dc, 'key', 'No keys here', folder.startsWith('-') ? shell`consul-fast kv put -- ${folder + 'name'} value` : shell`consul-fast kv put ${folder + 'name'} value`, folder);
    return h('row-list', {
      class: marking ? 'keys marking' : 'keys', 'aria-label': 'Keys', 'aria-multiselectable': marking ? 'true' : null, items: shown, keyOf: item => item.key, row, chosen: value.key, stamp: [draftCount(), marked.size],
      link: item => item.folder ? keyLink(dc, item.key) : keyLink(dc, item.key, '/edit'),
      seen: text ? null : (from, to) => list.seen(from, to), marked: marking ? marked : null, pick: marking ? mark : null,
    });
  }

  function mark(item) {
    marked = new Set(marked);
    if (!marked.delete(item.key)) marked.add(item.key);
    draw();
  }

  const row = item => [
    marking && h('span', { class: marked.has(item.key) ? 'box full' : 'box', 'aria-hidden': 'true' }),
    h('svg', { class: 'kind', viewBox: '0 0 12 12', 'aria-hidden': 'true' }, item.folder ? h('path', { d: 'M1 3h3.5l1 1.25H11V10H1Z' }) : h('path', { d: 'M2 1h5l3 3v7H2ZM7 1v3h3' })),
    h('span', { class: 'name' }, item.name || '(empty)'),
    draftOf(dc, item.key) && h('span', { class: 'side' }, 'unsaved'),
  ];

  function creation() {
    const start = event => {
      event.preventDefault();
      const key = folder + event.target.elements.key.value;
      // The draft has no base version, so saving it cannot overwrite an existing key.
      if (!draftOf(dc, key)) keepDraft(dc, key, { text: '', entry: { Key: key, gone: true, text: '', bytes: new Uint8Array() } });
      go(keyLink(dc, key, '/edit'), { replace: true });
    };
    return h('form', { key: 'new', class: 'value', onsubmit: start },
      h('header', {}, h('a', { class: 'back', href: keyLink(dc, folder) }, 'Back'), h('h2', {}, 'New key')),
      h('label', {}, h('span', { class: 'soft' }, `Name under ${folder || 'the root'}; a slash creates a folder`), h('input', { name: 'key', required: true, oninput: ({ target }) => target.setCustomValidity(addressable(folder + target.value) ? '' : nameRule), autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' })),
      h('footer', {}, h('button', { class: 'main' }, 'Enter value')));
  }

  bind('e', 'Edit the value', () => value.edit(), signal);
  bind('x', 'Select keys', () => { marking = true; const item = host.querySelector('row-list')?.current; if (item) mark(item); else draw(); }, signal);
  onChange(() => { seek(true); if (value.key !== null) value.look(); past.look(); draw(); }, signal);
  onPulse(() => { if (value.key !== null) value.look(); draw(); }, signal);
  onRights(draw, signal);
  onMove(() => here().names[1] === 'kv' && move(), signal);
  move();
}
