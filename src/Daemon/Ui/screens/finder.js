// Jumps to any service, node or key by part of its name.
import { h } from '../core/view.js';
import { call } from '../core/api.js';
import { search } from '../core/folder.js';
import { go, keyLink, link } from '../core/place.js';
import { sleep } from '../core/watch.js';
import { list } from '../core/words.js';
import { openDialog } from '../parts/dialog.js';

const most = 8, rest = 150;

/** Says what the list of matches lacks. */
function notesOn(sources) {
  const cut = sources.filter(({ names, hasMore }) => hasMore || names.length > most).map(({ kind }) => `${kind}s`);
  const failures = Map.groupBy(sources.filter(({ problem }) => problem), ({ problem }) => problem.kind === 'missing' ? 'The servers do not support it.' : problem.message);
  return [
    cut.length > 0 && `More ${list(cut)} match. Type more of the name.`,
    ...[...failures].map(([reason, some]) => `Could not search ${list(some.map(({ kind }) => `${kind}s`))}. ${reason}`),
    sources.some(({ done, problem }) => !done && !problem) && 'Searching',
    sources.every(({ done, names }) => done && !names.length) && 'No matches',
  ].filter(Boolean);
}

export function find(dc) {
  let text = '', current = 0, searching = new AbortController(), redrawAll = () => {};
  /** Each is {names, done, hasMore, problem}. */
  const sources = { service: { names: [] }, node: { names: [] }, key: { names: [] } };
  const take = (kind, source) => { sources[kind] = { names: [], ...source }; redrawAll(); };
  const load = (kind, at, namesOf) => call(at, { query: { dc, stale: '' } }).then(reply => take(kind, { names: namesOf(reply.data), done: true }), problem => take(kind, { problem }));
  load('service', 'catalog/services', Object.keys);
  load('node', 'catalog/nodes', all => all.map(each => each.Node));

  async function lookForKeys() {
    searching.abort();
    const { signal } = searching = new AbortController(), show = source => signal.aborted || take('key', source);
    show({ names: sources.key.names });
    await sleep(rest, signal);
    if (!text) return;
    await search({ dc, prefix: '', word: text, scope: 'below', most, signal, onData: ({ keys, ...state }) => show({ names: keys.map(item => item.key), ...state }) })
      .catch(problem => show({ problem }));
  }

  /** Prefix matches come first. */
  function matching(all) {
    const word = text.toLowerCase(), place = name => name.toLowerCase().indexOf(word);
    return all.filter(name => place(name) >= 0).sort((a, b) => (place(a) > 0) - (place(b) > 0) || a.length - b.length);
  }

  const links = { service: name => link(dc, 'services', name), node: name => link(dc, 'nodes', name), key: name => keyLink(dc, name, name.endsWith('/') ? '' : '/edit') };

  return openDialog('Go to', (close, redraw) => {
    redrawAll = redraw;
    const all = !text ? [] : Object.entries(sources).map(([kind, source]) => ({ ...source, kind, names: matching(source.names) }));
    const found = all.flatMap(({ kind, names }) => names.slice(0, most).map(name => [kind, name, links[kind](name)]));
    current = Math.min(current, Math.max(0, found.length - 1));
    const open = at => { if (found[at]) { close(); go(found[at][2]); } };
    const press = event => {
      if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
        event.preventDefault();
        current = Math.max(0, Math.min(found.length - 1, current + (event.key === 'ArrowDown' ? 1 : -1)));
        redraw();
      } else if (event.key === 'Enter') {
        event.preventDefault();
        open(current);
      }
    };
    return [
      h('input', {
        type: 'search', value: text, placeholder: 'Service, node or key', 'aria-label': 'Go to', role: 'combobox', 'aria-expanded': String(found.length > 0), 'aria-controls': 'found', 'aria-activedescendant': found.length ? `found-${current}` : null,
        autocomplete: 'off', spellcheck: 'false', oninput: event => { text = event.target.value; current = 0; lookForKeys(); }, onkeydown: press,
      }),
      h('ul', { id: 'found', role: 'listbox', 'aria-label': 'Found' }, found.map(([kind, name], at) => h('li', { id: `found-${at}`, role: 'option', 'aria-selected': String(at === current), onclick: () => open(at) }, h('span', { class: 'name' }, name), h('span', { class: 'soft' }, kind)))),
      text && h('div', { class: 'soft', role: 'status' }, notesOn(all).map(note => h('p', {}, note))),
    ];
  }).finally(() => searching.abort());
}
