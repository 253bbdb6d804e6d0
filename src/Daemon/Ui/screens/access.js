// ACLs: the lists of tokens, policies, roles and auth methods, and routing to their detail screens.
import { h, render } from '../core/view.js';
import { bare, kinds, templateVariable } from '../core/access.js';
import { settings } from '../core/api.js';
import { go, here, link, note, onMove } from '../core/place.js';
import { onPulse } from '../core/pulse.js';
import { onRights, writing } from '../core/rights.js';
import { watch } from '../core/watch.js';
import { clock, count, list } from '../core/words.js';
import { columns } from '../parts/columns.js';
import { tabs } from '../parts/menu.js';
import { empty, notice } from '../parts/notice.js';
import '../parts/row-list.js';

const off = () => notice('refused', '{ "acl": { "enabled": true, "default_policy": "deny" } }', { title: 'ACLs are disabled', help: 'All requests are allowed. Enable ACLs in the configuration of each agent:' });

export async function show(host, context) {
  const { dc, signal, names, before } = context, name = names[2] || 'tokens', kind = kinds[name];
  if (!settings.acl) return render(host, off());
  if (!kind) return render(host, notice('missing', name, { action: h('a', { href: link(dc, 'acls', 'tokens') }, 'Tokens') }));
  if (names[3]) {
    const screen = await import(name === 'auth-methods' ? './auth-method.js' : './access-thing.js');
    return signal.aborted || screen.show(host, { ...context, kind, name, id: names[3] });
  }
  let all = null, fault = null, text = here().query.get('filter') ?? '', last = {};

  function select() {
    if (last.all === all && last.text === text) return last.shown;
    const wanted = text.toLowerCase().split(/\s+/).filter(Boolean);
    last = { all, text, shown: all.filter(item => wanted.every(word => item.sought.includes(word))) };
    return last.shown;
  }

  function draw() {
    const shown = all && select();
    render(host,
      h('header', { class: 'head' },
        h('h1', {}, 'ACLs'),
        h('input', { class: 'search', type: 'search', value: text, placeholder: `Search ${kind.title.toLowerCase()}`, 'aria-label': `Search ${kind.title.toLowerCase()}`, 'data-find': true, oninput: event => { text = event.target.value; note('filter', text); draw(); } }),
        all && h('span', { class: 'soft' }, `${count(all.length)} ${all.length === 1 ? kind.one : kind.title.toLowerCase()}`),
        name !== 'auth-methods' && h('div', { class: 'tools' }, h('button', { ...writing(dc, 'acl'), onclick: () => go(link(dc, 'acls', name, 'create')) }, `New ${kind.one}`))),
      tabs('ACL sections', link(dc, 'acls'), Object.entries(kinds).map(([each, { title }]) => [each, title]), name),
      fault ? notice(fault.kind, fault.message, { needs: 'acl:read' }) : !all ? notice('loading')
        : shown.length ? [columns(`acl-list ${name}`, ...tables[name].titles), h('row-list', { class: `acl-list ${name}`, 'aria-label': kind.title, items: shown, keyOf: item => item.key, link: item => link(dc, 'acls', name, item.key), row: item => cells(tables[name].values(item)), chosen: before })]
          : all.length ? empty(`No ${kind.one} matches`) : empty(`No ${kind.title.toLowerCase()} yet`, name === 'auth-methods' ? 'consul-fast acl auth-method create -type=jwt …' : ''));
  }

  draw();
  onPulse(draw, signal);
  onRights(draw, signal);
  onMove(() => { text = here().query.get('filter') ?? ''; draw(); }, signal);
  watch(`acl/${name}`, {
    query: { dc }, signal,
    onData(data) {
      all = bare(data).map(item => ({ ...item, key: item[kind.id], sought: JSON.stringify(item).toLowerCase() })).sort((a, b) => (kind.nameOf(a) === a.key) - (kind.nameOf(b) === b.key) || kind.nameOf(a).localeCompare(kind.nameOf(b)));
      fault = null;
      draw();
    },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
}

/** Returns the names of the policies, roles and identities that a token or role grants. */
const grants = item => [
  ...(item.Policies ?? []).map(each => each.Name || each.ID), ...(item.Roles ?? []).map(each => `role ${each.Name || each.ID}`),
  ...(item.ServiceIdentities ?? []).map(each => `service ${each.ServiceName}`), ...(item.NodeIdentities ?? []).map(each => `node ${each.NodeName}`),
  ...(item.TemplatedPolicies ?? []).map(each => `${each.TemplateName} ${templateVariable(each)}`.trim())];

const cells = ([name, ...others]) => [h('span', { class: 'name' }, name), others.map(value => h('span', { class: 'cell' }, value || '–'))];
const tables = {
  tokens: {
    titles: ['Description', 'Policies, roles and identities', 'Scope', 'Expires', 'Accessor ID'],
    values: item => [item.Description || 'No description', list(grants(item)) || (item.Legacy ? 'legacy rules' : 'default policy only'), item.Local ? 'local' : 'global', item.ExpirationTime ? clock(item.ExpirationTime) : 'never', item.AccessorID.slice(0, 8)],
  },
  policies: { titles: ['Name', 'Description', 'Datacenters'], values: item => [item.Name, item.Description, item.Datacenters?.length ? list(item.Datacenters) : 'all'] },
  roles: { titles: ['Name', 'Policies and identities', 'Description'], values: item => [item.Name, list(grants(item)), item.Description] },
  'auth-methods': { titles: ['Name', 'Description', 'Type'], values: item => [item.DisplayName || item.Name, item.Description, item.Type] },
};
