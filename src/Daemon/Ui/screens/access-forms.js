// The read-only views and edit forms for tokens, policies and roles.
import { h } from '../core/view.js';
import { templateVariable } from '../core/access.js';
import { call } from '../core/api.js';
import { link } from '../core/place.js';
import { dateTime } from '../core/words.js';
import { facts } from '../parts/checks.js';
import { picks } from '../parts/pick-list.js';
import { diff } from '../parts/text-diff.js';
import '../parts/code-text.js';

const isBuiltIn = id => /^00000000-0000-0000-0000-00000000000[12]$/.test(id);
const links = (dc, kind, all) => (all ?? []).map((each, at) => [at > 0 && ', ', h('a', { href: link(dc, 'acls', kind, each.ID) }, each.Name || each.ID)]);
const withPlaces = (name, places) => places?.length ? `${name} in ${places.join(', ')}` : name;

const linked = (dc, item) => [
  ['Policies', item.Policies?.length > 0 && links(dc, 'policies', item.Policies)],
  ['Roles', item.Roles?.length > 0 && links(dc, 'roles', item.Roles)],
  ['Service identities', (item.ServiceIdentities ?? []).map(each => withPlaces(each.ServiceName, each.Datacenters)).join(', ')],
  ['Node identities', (item.NodeIdentities ?? []).map(each => withPlaces(each.NodeName, [each.Datacenter])).join(', ')],
  ['Templated policies', (item.TemplatedPolicies ?? []).map(each => withPlaces(`${each.TemplateName} ${templateVariable(each)}`.trim(), each.Datacenters)).join(', ')],
];

/** Loads the names to choose from. ACLs may hide some of them from this token. */
export async function loadNames(dc, signal) {
  const ask = at => call(at, { query: { dc }, signal }).then(reply => reply.data, () => []);
  const [policies, roles, services, nodes] = await Promise.all(['acl/policies', 'acl/roles', 'catalog/services', 'catalog/nodes'].map(ask));
  return { policies, roles, services: Object.keys(services), nodes: nodes.map(node => node.Node) };
}

const field = (label, value, onChange, more = {}) => h('label', {}, h('span', {}, label), h('input', { value: value ?? '', name: label, autocomplete: 'off', spellcheck: 'false', ...more, oninput: event => onChange(event.target.value) }));

/** Policies, roles and identities are selected by name. Entries that stay selected keep all their fields. */
function grantFields(dc, item, names, set, hasRoles) {
  const pick = (label, key, all, nameOf, make, hint) => {
    // One service can have several identities, for different datacenters.
    const byName = Map.groupBy(item[key] ?? [], each => nameOf(each));
    // Identities accept unknown names, because a service or node needs its identity before it can register.
    return picks({ label, names: all, free: key.endsWith('Identities'), chosen: [...byName.keys()], hint, onChange: chosen => set({ [key]: chosen.flatMap(name => byName.get(name) ?? make(name)) }) });
  };
  const named = (label, key, all) => pick(label, key, all.map(each => each.Name), each => each.Name, name => ({ ID: all.find(each => each.Name === name).ID, Name: name }));
  return [
    named('Policies', 'Policies', names.policies),
    hasRoles && named('Roles', 'Roles', names.roles),
    pick('Services', 'ServiceIdentities', names.services, each => each.ServiceName, ServiceName => ({ ServiceName }), 'Can register these services and their proxies, and discover all others.'),
    pick('Nodes', 'NodeIdentities', names.nodes, ({ NodeName, Datacenter }) => Datacenter === dc ? NodeName : `${NodeName} in ${Datacenter}`, NodeName => ({ NodeName, Datacenter: dc }), 'Can register these nodes, as their agents do.')];
}

const ids = all => (all ?? []).map(({ ID }) => ({ ID }));

/** Keyed by URL segment. `body` builds the request body: links by ID, and no fields that the agent sets. */
export const forms = {
  tokens: {
    view: (dc, item) => facts([
      ['Accessor ID', item.AccessorID], ...linked(dc, item), ['Valid in', item.Local ? `${dc} only` : 'all datacenters'], ['Created', dateTime(item.CreateTime)],
      ['Expires', item.ExpirationTime && dateTime(item.ExpirationTime)], ['Auth method', item.AuthMethod && h('a', { href: link(dc, 'acls', 'auth-methods', item.AuthMethod) }, item.AuthMethod)]]),
    edit: (dc, item, names, set, isNew) => [
      field('Description', item.Description, Description => set({ Description })),
      grantFields(dc, item, names, set, true),
      isNew && h('label', {}, h('span', {}, 'Expires'), h('select', { value: item.ExpirationTTL ?? '', onchange: event => set({ ExpirationTTL: event.target.value }) }, [['', 'never'], ['1h', 'after an hour'], ['8h', 'after 8 hours'], ['24h', 'after a day']].map(([value, title]) => h('option', { value }, title)))),
      isNew && h('label', { class: 'choice' }, h('input', { type: 'checkbox', checked: item.Local, onchange: event => set({ Local: event.target.checked }) }), `Valid in ${dc} only`)],
    body: ({ Description = '', Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies, Local = false, ExpirationTTL }, before) =>
      ({ Description, Policies: ids(Policies), Roles: ids(Roles), ServiceIdentities, NodeIdentities, TemplatedPolicies, Local, ...(before || !ExpirationTTL ? {} : { ExpirationTTL }) }),
  },
  policies: {
    view: (dc, item) => [
      facts([['Description', item.Description], ['Valid in', item.Datacenters?.join(', ') || 'all datacenters'], ['ID', item.ID]]),
      h('h2', {}, 'Rules'), item.Rules.trim() ? h('code-text', { text: item.Rules.trim() }) : h('p', { class: 'soft' }, 'No rules, so this policy grants no permissions.')],
    edit: (dc, item, names, set, isNew, before) => [
      field('Name', item.Name, Name => set({ Name }), { required: true }),
      field('Description', item.Description, Description => set({ Description })),
      !isBuiltIn(item.ID) && [
        field('Datacenters', item.typedPlaces ?? (item.Datacenters ?? []).join(', '), text => set({ typedPlaces: text, Datacenters: text.split(/[\s,]+/).filter(Boolean) }), { placeholder: 'all' }),
        h('label', {}, h('span', {}, 'Rules'), h('textarea', { value: item.Rules ?? '', name: 'Rules', spellcheck: 'false', placeholder: 'key_prefix "config/" {\n  policy = "read"\n}', oninput: event => set({ Rules: event.target.value }) })),
        before && before.Rules !== item.Rules && [h('h3', {}, 'Changes to save'), diff(before.Rules, item.Rules)]]],
    // An update of the built-in policy is rejected if it has a Datacenters field at all.
    body: ({ ID, Name, Description = '', Rules = '', Datacenters }) => ({ Name, Description, Rules, ...(isBuiltIn(ID) ? {} : { Datacenters: Datacenters ?? [] }) }),
  },
  roles: {
    view: (dc, item) => facts([['Description', item.Description], ...linked(dc, item), ['ID', item.ID]]),
    edit: (dc, item, names, set) => [
      field('Name', item.Name, Name => set({ Name }), { required: true }),
      field('Description', item.Description, Description => set({ Description })),
      grantFields(dc, item, names, set, false)],
    body: ({ Name, Description = '', Policies, ServiceIdentities, NodeIdentities, TemplatedPolicies }) => ({ Name, Description, Policies: ids(Policies), ServiceIdentities, NodeIdentities, TemplatedPolicies }),
  },
};
