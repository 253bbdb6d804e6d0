// A list header: title, search field, counts by health status, and sort order. The filter state is stored in the URL.
import { h } from '../core/view.js';
import { here, note, onMove } from '../core/place.js';
import { count } from '../core/words.js';
import { rank, sign } from './health.js';

const checkChoices = ['critical', 'warning', 'passing'].map(state => [state, state]);

/** Consul's URLs filter services by their worst check, so those values match too. */
const matches = (item, value) => value === item.status || value === (item.worstCheck ?? item.state);

/**
 * Items must be sorted by name, and have a `state` and lowercase search text in `sought`. `healthyShare` orders items with equal states.
 * @param choices the status filters: [[URL value, icon, label], …]
 */
export function filtered({ title, one, hint, choices = checkChoices, draw, signal }) {
  const allChoices = [...new Set([...choices, ...checkChoices])];
  let text, chosen, sort, last = {}, counted = {};

  function read() {
    const { query } = here();
    text = query.get('filter') ?? '';
    chosen = (query.get('status') ?? '').split(',').filter(value => allChoices.some(([known]) => known === value));
    sort = query.get('sort') ?? 'Status:asc';
  }

  function set(name, value) {
    note(name, value);
    read();
    draw();
  }

  const chip = (state, ...label) => h('button', { class: 'chip', 'aria-pressed': String(state ? chosen.includes(state) : !chosen.length), onclick: () => set('status', state) }, label);

  read();
  onMove(() => { read(); draw(); }, signal);
  return {
    get byName() { return sort.startsWith('Name:'); },

    /** Returns the matching items in the selected order. Returns the same array until the items or the filter change. */
    select(all) {
      if (last.all === all && last.search === location.search) return last.shown;
      const words = text.toLowerCase().split(/\s+/).filter(Boolean);
      const shown = all.filter(item => (!chosen.length || chosen.some(value => matches(item, value))) && words.every(word => item.sought.includes(word)));
      if (!this.byName) shown.sort((a, b) => rank[a.state] - rank[b.state] || (a.healthyShare ?? 0) - (b.healthyShare ?? 0));
      if (sort.endsWith(':desc')) shown.reverse();
      last = { all, search: location.search, shown };
      return shown;
    },

    head(all) {
      if (counted.all !== all) counted = { all, numbers: allChoices.map(([value]) => all.filter(item => matches(item, value)).length) };
      return h('header', { class: 'head' },
        h('h1', {}, title),
        h('input', { class: 'search', type: 'search', value: text, placeholder: hint, 'aria-label': `Search ${one}s`, 'data-find': true, oninput: event => set('filter', event.target.value) }),
        h('div', { class: 'chips', role: 'group', 'aria-label': 'Health' },
          chip('', `All ${count(all.length)}`),
          allChoices.map(([value, icon, label = value], at) => ((at < choices.length && counted.numbers[at] > 0) || chosen.includes(value)) && chip(value, sign(icon, ''), ` ${count(counted.numbers[at])} ${label}`))),
        h('select', { class: 'sort', 'aria-label': 'Sort', value: sort, onchange: event => set('sort', event.target.value) },
          h('option', { value: 'Status:asc' }, 'Unhealthy first'), h('option', { value: 'Name:asc' }, 'By name'), sort.endsWith(':desc') && h('option', { value: sort }, sort.startsWith('Name') ? 'By name, Z to A' : 'Unhealthy last')));
    },
  };
}
