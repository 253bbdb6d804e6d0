// A token's effective permissions as reported by the agent, so that users need not read the ACL rules.
import { h } from '../core/view.js';
import { facts } from './checks.js';

/** [ACL resource, label, whether the resource has named segments] */
const resources = [
  ['key', 'Keys', true], ['service', 'Services', true], ['intention', 'Intentions', true], ['node', 'Nodes', true], ['session', 'Sessions', true], ['query', 'Prepared queries', true],
  ['event', 'Events', true], ['agent', 'Agents', true], ['operator', 'Operator'], ['keyring', 'Gossip keys'], ['acl', 'ACLs'],
];
const levels = ['read', 'write'];
const words = ([read, write]) => write ? 'read and write' : read ? 'read' : 'nothing';

/**
 * @param ask (questions) → true or false for each
 * @param draw re-renders the screen
 */
export function rightsTable({ ask, draw }) {
  let known = null, fault = '', resource = 'key', name = '', answer = null, turn = 0;
  const questions = (Resource, Segment) => levels.map(Access => ({ Resource, Segment, Access }));

  async function attempt(work) {
    try {
      await work();
      fault = '';
    } catch (problem) {
      fault = problem.message;
    }
    draw();
  }

  const load = () => attempt(async () => { known = await ask(resources.flatMap(([each]) => questions(each, ''))); });

  function look() {
    const mine = ++turn;
    answer = null;
    draw();
    if (name) attempt(async () => { const found = await ask(questions(resource, name)); if (mine === turn) answer = found; });
  }

  function view() {
    if (fault) return h('p', { class: 'soft', role: 'alert' }, fault);
    if (!known) return h('button', { onclick: load }, 'Show');
    return [
      h('p', { class: 'soft' }, 'Default permissions:'),
      facts(resources.map(([, title], at) => [title, words(known.slice(at * levels.length))])),
      h('p', { class: 'line-form' },
        h('select', { 'aria-label': 'Kind', value: resource, onchange: event => { resource = event.target.value; look(); } }, resources.filter(([, , many]) => many).map(([each, title]) => h('option', { value: each }, title))),
        h('input', { value: name, placeholder: 'Name', 'aria-label': 'Resource name', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', oninput: event => { name = event.target.value; look(); } }),
        answer && h('span', { role: 'status' }, `${name}: `, h('b', {}, words(answer)))),
    ];
  }

  return { view };
}
