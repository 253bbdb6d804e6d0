// Jumps to any service, node or key by part of its name.
import { h } from '../core/view.js';
import { call } from '../core/api.js';
import { search } from '../core/folder.js';
import { go, keyLink, link } from '../core/place.js';
import { sleep } from '../core/watch.js';
import { openDialog } from '../parts/dialog.js';

const most = 8, rest = 150;

export function find(dc) {
  let text = '', services = [], nodes = [], keys = [], current = 0, searching = new AbortController(), nothing = '', redrawAll = () => {};
  const names = async (at, query, name) => (await call(at, { query: { dc, ...query } }).catch(() => null))?.data.map(item => item[name]) ?? [];
  names('catalog/nodes', {}, 'Node').then(all => { nodes = all; redrawAll(); });
  call('catalog/services', { query: { dc } }).then(reply => { services = Object.keys(reply.data); redrawAll(); }, () => {});

  async function lookForKeys() {
    searching.abort();
    const { signal } = searching = new AbortController();
    const take = (found, words) => { if (!signal.aborted) { keys = found; nothing = words; redrawAll(); } };
    take(matching(keys), 'Searching');
    await sleep(rest, signal);
    if (!text || signal.aborted) return;
    await search({ dc, prefix: '', word: text, most, signal, onData: (found, done) => take(found.map(item => item.key), done ? 'No matches' : 'Searching') })
      .catch(fault => take([], `No service or node matches. Keys could not be searched: ${fault.message}`));
  }

  /** Prefix matches come first. */
  function matching(all) {
    const word = text.toLowerCase(), place = name => name.toLowerCase().indexOf(word);
    return all.filter(name => place(name) >= 0).sort((a, b) => (place(a) > 0) - (place(b) > 0) || a.length - b.length).slice(0, most);
  }

  return openDialog('Go to', (close, redraw) => {
    redrawAll = redraw;
    const found = !text ? [] : [
      ...matching(services).map(name => ['service', name, link(dc, 'services', name)]),
      ...matching(nodes).map(name => ['node', name, link(dc, 'nodes', name)]),
      ...keys.map(name => ['key', name, name.endsWith('/') ? keyLink(dc, name) : keyLink(dc, name, '/edit')])];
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
      text && !found.length && h('p', { class: 'soft' }, nothing),
    ];
  }).finally(() => searching.abort());
}
