// The intentions that apply to one service, in precedence order.
import { h } from '../core/view.js';
import { intentionLink } from '../core/intentions.js';
import { link } from '../core/place.js';
import { watch } from '../core/watch.js';
import { notice } from '../parts/notice.js';
import { sentence } from '../parts/rule.js';

export function intentions({ dc, name, signal, draw }) {
  let all = null, fault = null;

  function view() {
    if (!all) return fault ? notice(fault.kind, fault.message, { needs: 'intention:read' }) : notice('loading');
    const is = (one, side) => one === name || one === '*' && side !== name;
    return h('section', { key: 'intentions', class: 'part rules-of' },
      part('Inbound intentions', all.filter(one => is(one.DestinationName, one.SourceName)), 'No intentions apply.', 'destination'),
      part('Outbound intentions', all.filter(one => is(one.SourceName, one.DestinationName)), 'No intentions apply.', 'source'));
  }

  const part = (title, rules, none, side) => h('section', {}, h('h2', {}, title),
    rules.length ? h('ol', { class: 'ways' }, rules.map(one => h('li', { key: `${one.SourceName} ${one.DestinationName}` }, h('a', { href: intentionLink(dc, one.SourceName, one.DestinationName) }, sentence(one))))) : h('p', { class: 'soft' }, none),
    h('a', { class: 'button', href: `${link(dc, 'intentions', 'create')}?${side}=${encodeURIComponent(name)}` }, 'New intention'));

  watch('connect/intentions', {
    query: { dc }, signal,
    onData(data) { all = data; fault = null; draw(); },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
  return { view };
}
