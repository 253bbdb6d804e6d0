// The intentions screen: the list on one side, the selected intention on the other.
import { h, render } from '../core/view.js';
import { onChange } from '../core/changes.js';
import { currentPeer } from '../core/imports.js';
import { keyOf, linkTo, namesOf } from '../core/intentions.js';
import { bind } from '../core/keys.js';
import { here, link, note, onMove } from '../core/place.js';
import { onPulse } from '../core/pulse.js';
import { onRights } from '../core/rights.js';
import { watch } from '../core/watch.js';
import { count } from '../core/words.js';
import { empty, none, notice } from '../parts/notice.js';
import { actionOf, badge, sentence, words } from '../parts/rule.js';
import { intention } from './intention.js';
import '../parts/row-list.js';

const kinds = { allow: 'allow', deny: 'deny', 'app-aware': 'per request' };

export function show(host, { dc, signal }) {
  let all = null, fault = null, text = '', chosen = [], last = {};
  const one = intention({ dc, signal, draw, all: () => all });

  function move() {
    const { names, query } = here();
    text = query.get('filter') ?? '';
    chosen = (query.get('access') ?? '').split(',').filter(kind => kinds[kind]);
    one.show(names[2] === 'create' ? { source: query.get('source') ?? '', destination: query.get('destination') ?? '', action: query.get('action') === 'deny' ? 'deny' : 'allow' } : namesOf(names[2], currentPeer()), names[2] === 'create');
    draw();
  }

  function set(name, value) {
    note(name, value);
    move();
  }

  function select() {
    if (last.all !== all || last.search !== location.search) {
      const sought = text.toLowerCase().split(/\s+/).filter(Boolean);
      last = { all, search: location.search, shown: all.filter(each => (!chosen.length || chosen.includes(actionOf(each))) && sought.every(word => keyOf(each).toLowerCase().includes(word))) };
    }
    return last.shown;
  }

  function draw() {
    host.classList.toggle('reading', one.isOpen);
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'intention:read' }) : notice('loading'));
    render(host, head(), h('div', { class: 'halves' }, rows(), one.isOpen ? one.view() : h('section', { class: 'value none' }, h('p', { class: 'soft' }, 'Select an intention to view it.'))));
  }

  const chip = (kind, ...label) => h('button', { class: 'chip', 'aria-pressed': String(kind ? chosen.includes(kind) : !chosen.length), onclick: () => set('access', kind) }, label);
  const head = () => h('header', { class: 'head' },
    h('h1', {}, 'Intentions'),
    h('input', { class: 'search', type: 'search', value: text, placeholder: 'Search by service or peer', 'aria-label': 'Search intentions', 'data-find': true, oninput: event => set('filter', event.target.value) }),
    h('div', { class: 'chips', role: 'group', 'aria-label': 'Filter by action' }, chip('', `All ${count(all.length)}`), Object.entries(kinds).map(([kind, title]) => {
      const number = all.filter(each => actionOf(each) === kind).length;
      return (number > 0 || chosen.includes(kind)) && chip(kind, `${count(number)} ${title}`);
    })),
    h('div', { class: 'tools' }, h('a', { class: 'button', href: link(dc, 'intentions', 'create') }, 'New intention')));

  function rows() {
    if (!all.length) return none(dc, 'intention', 'No intentions yet', 'consul-fast intention create web db');
    const shown = select();
    if (!shown.length) return empty('No intention matches');
    return h('row-list', {
      class: 'rules', 'aria-label': 'Intentions', items: shown, keyOf, chosen: one.names && keyOf({ SourceName: one.names.source, DestinationName: one.names.destination, SourcePeer: one.names.peer }),
      link: each => linkTo(dc, each), row: each => [badge(actionOf(each)), h('span', { class: 'said', title: words(each) }, sentence(each))],
    });
  }

  onMove(() => here().names[1] === 'intentions' && move(), signal);
  onChange(draw, signal);
  onPulse(draw, signal);
  onRights(draw, signal);
  bind('e', 'Edit the intention', () => one.edit(), signal);
  move();
  watch('connect/intentions', {
    query: { dc }, signal,
    onData(data) {
      // Group by destination, in precedence order. Wildcard destinations come last.
      const place = each => each.DestinationName === '*' ? '\uffff' : each.DestinationName;
      all = data.sort((a, b) => place(a) < place(b) ? -1 : place(a) > place(b) ? 1 : b.Precedence - a.Precedence);
      fault = null;
      one.refresh();
      draw();
    },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
}
