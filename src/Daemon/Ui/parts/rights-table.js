// A token's effective permissions as reported by the agent, so that users need not read the ACL rules.
import { h } from '../core/view.js';
import { loadScopes } from '../core/acl-rules.js';
import { turns } from '../core/turns.js';
import { count } from '../core/words.js';

/** [ACL resource, label, whether the resource has names] */
const resources = [
  ['key', 'Keys', true], ['service', 'Services', true], ['intention', 'Intentions', true], ['node', 'Nodes', true], ['session', 'Sessions', true], ['query', 'Prepared queries', true],
  ['event', 'Events', true], ['agent', 'Agents', true], ['operator', 'Operator'], ['keyring', 'Gossip keys'], ['acl', 'ACLs'],
];
const levels = ['read', 'write'], mostScopes = 200;
/** Appended to a prefix, so that the name matches no exact rule. */
const anySuffix = '\u0001';
const questions = (Resource, Segment) => levels.map(Access => ({ Resource, Segment, Access }));
const accessOf = ([read, write]) => write ? 'read and write' : read ? 'read' : 'no access';

/** Returns a row for each name in the rules, followed by the resource's default. Intentions are governed by the rules of services. */
const rowsOf = scopes => resources.flatMap(([resource, label, hasNames]) => [
  ...scopes.filter(scope => scope.resource === (resource === 'intention' ? 'service' : resource) && (scope.name || !scope.isPrefix))
    .map(({ name, isPrefix }) => ({ resource, label, name, isPrefix, segment: isPrefix ? name + anySuffix : name })),
  { resource, label, isDefault: true, segment: hasNames ? anySuffix : '' }]);

/**
 * @param ask (questions) → true or false for each
 * @param draw re-renders the screen
 */
export function rightsTable({ dc, signal, ask, draw }) {
  let table = null, error = '', resource = 'key', name = '', answer = null, lookups = 0;
  const turn = turns();

  async function attempt(work) {
    try {
      await work();
      error = '';
    } catch (problem) {
      error = `The permissions are unknown: ${problem.message}`;
    }
    if (!signal.aborted) draw();
  }

  /** @param token the token's details; null for the anonymous token, whose policies are unknown */
  const load = token => attempt(async () => {
    const isLatest = turn(), { scopes, isComplete } = token ? await loadScopes(dc, token, signal) : { scopes: [], isComplete: false };
    const rows = rowsOf(scopes.slice(0, mostScopes)), answers = await ask(rows.flatMap(row => questions(row.resource, row.segment)));
    rows.forEach((row, at) => { row.access = accessOf(answers.slice(at * levels.length, (at + 1) * levels.length)); });
    if (isLatest()) table = { rows, isComplete, omitted: scopes.length - mostScopes };
  });

  function lookUp() {
    const lookup = ++lookups;
    answer = null;
    draw();
    if (name) attempt(async () => { const found = await ask(questions(resource, name)); if (lookup === lookups) answer = found; });
  }

  function grants({ rows, isComplete, omitted }) {
    const isPartial = !isComplete || omitted > 0, hasNamed = row => rows.some(other => other.resource === row.resource && !other.isDefault);
    const shown = rows.filter(row => !row.isDefault || row.access !== 'no access');
    const scope = row => !row.isDefault ? [row.isPrefix && 'starting with ', h('code', {}, row.name)] : isPartial && row.segment ? 'by default' : hasNamed(row) ? 'all others' : 'all';
    return [
      shown.length > 0 && h('table', { class: 'permissions' },
        h('thead', {}, h('tr', {}, ['Resource', 'Names', 'Access'].map(title => h('th', { scope: 'col' }, title)))),
        h('tbody', {}, shown.map(row => h('tr', {}, h('th', { scope: 'row' }, row.label), h('td', {}, scope(row)), h('td', {}, row.access))))),
      h('p', { class: 'soft' }, !isComplete ? 'Rules for specific names may grant or deny more. Listing them requires acl:read, but you can check any name:'
        : omitted > 0 ? `${count(omitted)} more rules are not shown. Check any name:`
          : `${!shown.length ? 'This token grants no permissions. ' : shown.length < rows.length ? 'Everything else is denied. ' : ''}Check a name:`)];
  }

  function view() {
    if (error) return h('p', { class: 'soft', role: 'alert' }, error);
    return table && [
      grants(table),
      h('p', { key: 'lookup', class: 'line-form' },
        h('select', { 'aria-label': 'Kind', value: resource, onchange: event => { resource = event.target.value; lookUp(); } }, resources.filter(([, , hasNames]) => hasNames).map(([each, title]) => h('option', { value: each }, title))),
        h('input', { value: name, placeholder: 'Name', 'aria-label': 'Resource name', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', oninput: event => { name = event.target.value; lookUp(); } }),
        answer && h('span', { role: 'status' }, `${name}: `, h('b', {}, accessOf(answer)))),
    ];
  }

  return { load, view };
}
