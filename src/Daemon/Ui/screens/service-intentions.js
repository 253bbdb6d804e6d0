// The intentions that apply to one service, grouped by their effect.
import { h } from '../core/view.js';
import { defaultPolicy } from '../core/api.js';
import { applyingTo, keyOf, linkTo } from '../core/intentions.js';
import { link } from '../core/place.js';
import { watch } from '../core/watch.js';
import { notice } from '../parts/notice.js';
import { actionOf, badge, sentence } from '../parts/rule.js';

const groups = { allow: 'Allowed', 'app-aware': 'Decided per request', deny: 'Denied', overridden: 'No effect on this service, because another intention takes precedence' };

export function intentions({ dc, name, signal, draw }) {
  let all = null, fault = null;

  function view() {
    if (!all) return fault ? notice(fault.kind, fault.message, { needs: 'intention:read' }) : notice('loading');
    return h('section', { key: 'intentions', class: 'part rules-of' },
      direction('Inbound intentions', 'destination'),
      direction('Outbound intentions', 'source'),
      defaultPolicy() && h('p', { class: 'soft' }, `Connections that match no intention are ${defaultPolicy() === 'allow' ? 'allowed' : 'denied'} by the default ACL policy.`));
  }

  function direction(title, side) {
    const rules = applyingTo(all, name, side);
    const byEffect = Object.groupBy(rules, one => one.isOverridden ? 'overridden' : actionOf(one));
    return h('section', {}, h('h2', {}, title),
      rules.length ? Object.entries(groups).map(([effect, label]) => byEffect[effect] && h('div', { 'data-effect': effect }, h('h3', { class: 'soft' }, label), h('ul', {}, byEffect[effect].map(one => row(one, effect)))))
        : h('p', { class: 'soft' }, 'No intentions apply.'),
      h('a', { class: 'button', href: `${link(dc, 'intentions', 'create')}?${side}=${encodeURIComponent(name)}` }, 'New intention'));
  }

  const row = (one, effect) => h('li', { key: keyOf(one) }, badge(effect), h('a', { href: linkTo(dc, one) }, sentence(one)));

  watch('connect/intentions', {
    query: { dc }, signal,
    onData(data) { all = data; fault = null; draw(); },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
  return { view };
}
