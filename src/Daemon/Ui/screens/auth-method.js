// One auth method: its configuration and binding rules.
import { h, render } from '../core/view.js';
import { bare } from '../core/access.js';
import { call, path } from '../core/api.js';
import { link } from '../core/place.js';
import { watch } from '../core/watch.js';
import { facts } from '../parts/checks.js';
import { notice } from '../parts/notice.js';
import '../parts/code-text.js';

export function show(host, { dc, signal, id }) {
  const all = link(dc, 'acls', 'auth-methods');
  let item = null, rules = null, fault = null;

  function draw() {
    if (!item) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'acl:read', title: fault.kind === 'missing' ? 'No such auth method' : undefined, action: h('a', { href: all }, 'Auth methods') }) : notice('loading'));
    render(host, h('div', { class: 'page' },
      h('header', { class: 'thing' }, h('p', { class: 'soft' }, h('a', { href: all }, 'Auth methods')), h('h1', {}, item.DisplayName || item.Name)),
      h('section', {}, facts([['Name', item.Name], ['Type', item.Type], ['Description', item.Description], ['Maximum token TTL', item.MaxTokenTTL && item.MaxTokenTTL !== '0s' ? item.MaxTokenTTL : 'until logout'], ['Tokens are valid in', item.TokenLocality === 'global' ? 'all datacenters' : `${dc} only`]])),
      h('section', {}, h('h2', {}, 'Binding rules'), rules && (rules.length ? facts(rules.map(rule => [rule.Selector || 'all logins', `${rule.BindType} ${rule.BindName}`])) : h('p', { class: 'soft' }, 'None, so all logins are denied.'))),
      h('section', {}, h('h2', {}, 'Settings'), h('code-text', { text: JSON.stringify(item.Config ?? {}, null, 2) }))));
  }

  draw();
  watch(`acl/auth-method/${path(id)}`, {
    query: { dc }, signal,
    async onData(data) {
      item = bare(data);
      draw();
      rules = (await call('acl/binding-rules', { query: { dc, authmethod: id }, signal }).catch(() => null))?.data ?? null;
      if (!signal.aborted) draw();
    },
    onFault(now) { if (now.kind === 'missing') item = null; if (!item) { fault = now; draw(); } },
  });
}
