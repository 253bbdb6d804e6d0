// Settings: the current token, UI preferences, and the changes made in this tab.
import { h, render } from '../core/view.js';
import { call, settings } from '../core/api.js';
import { changes, onChange, takeBack } from '../core/changes.js';
import { letters } from '../core/keys.js';
import { authorize } from '../core/rights.js';
import { signIn, token } from '../core/session.js';
import { recall, wear } from '../core/taste.js';
import { rightsTable } from '../parts/rights-table.js';

const ends = { going: 'undoing', back: 'undone', late: 'not undone: changed by another client' };

export function show(host, { dc, signal }) {
  let self = null, trouble = '', rights = mine();

  function mine() { return rightsTable({ ask: questions => authorize(dc, questions, { signal }), draw: () => draw() }); }

  async function look() {
    self = null;
    trouble = '';
    rights = mine();
    if (token()) {
      try {
        self = (await call('acl/token/self', { signal })).data;
        // This screen does not need a second copy of the secret.
        delete self.SecretID;
      } catch (fault) {
        if (signal.aborted) return;
        trouble = fault.kind === 'denied' ? 'The agent does not know this token, or it has expired.' : fault.kind === 'offline' ? fault.message : 'The token is sent with each request. This agent cannot identify it.';
      }
    }
    draw();
  }

  function enter(event) {
    event.preventDefault();
    const field = event.target.elements.token;
    signIn(field.value.trim());
    field.value = '';
    look();
  }

  const leave = () => { signIn(''); look(); };

  function draw() {
    render(host, h('div', { class: 'page settings' },
      h('h1', {}, 'Settings'),
      h('section', {}, h('h2', {}, 'Token'), token()
        ? [h('p', {}, self ? `Signed in: ${self.Description || self.AccessorID}.` : trouble || 'Signed in.'), h('button', { onclick: leave }, 'Sign out')]
        : [h('p', { class: 'soft' }, settings.acl ? 'Without a token, you have anonymous permissions.' : 'This agent does not require a token.'),
          h('form', { class: 'line-form', onsubmit: enter }, h('input', { name: 'token', type: 'password', required: true, autocomplete: 'off', 'aria-label': 'Token' }), h('button', { class: 'main' }, 'Sign in'))],
      h('p', { class: 'soft' }, 'The token is held only in the memory of your open tabs, and is discarded when you close the last tab.', !isSecureContext && ' This connection is not encrypted: others on the network can read the token.')),
      settings.acl && h('section', {}, h('h2', {}, token() ? 'Permissions' : 'Your permissions'), rights.view()),
      h('section', {}, h('h2', {}, 'Appearance'), h('label', {}, 'Theme', h('select', { value: recall('theme') ?? '', onchange: event => wear(event.target.value || null) }, h('option', { value: '' }, 'system'), h('option', { value: 'light' }, 'light'), h('option', { value: 'dark' }, 'dark')))),
      h('section', {}, h('h2', {}, 'Shortcuts'), h('label', {}, h('input', { type: 'checkbox', checked: letters.on, onchange: event => { letters.on = event.target.checked; } }), 'Enable single-key shortcuts: press ? for the list')),
      h('section', {}, h('h2', {}, 'Changes from this tab'), changes.length ? h('ul', { class: 'changes-list' }, changes.map(change => h('li', {},
        h('span', { class: 'soft' }, new Date(change.time).toLocaleTimeString()), h('span', {}, change.words, ends[change.state] && ` – ${ends[change.state]}`, change.fault && ` – ${change.fault}`),
        change.undo && change.state === 'done' && h('button', { onclick: () => takeBack(change) }, 'Undo')))) : h('p', { class: 'soft' }, 'None yet.'))));
  }

  onChange(draw, signal);
  draw();
  look();
}
