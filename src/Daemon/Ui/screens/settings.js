// Settings: the current token, UI preferences, and the changes made in this tab.
import { h, render } from '../core/view.js';
import { settings } from '../core/api.js';
import { changes, onChange, takeBack } from '../core/changes.js';
import { identity, onIdentity, refreshIdentity } from '../core/identity.js';
import { letters } from '../core/keys.js';
import { authorize } from '../core/rights.js';
import { signIn, token } from '../core/session.js';
import { recall, wear } from '../core/taste.js';
import { clock, dateTime } from '../core/words.js';
import { rightsTable } from '../parts/rights-table.js';
import { signInLink, storageNote } from '../parts/sign-in-form.js';

const ends = { going: 'undoing', back: 'undone', late: 'not undone: changed by another client' };

export function show(host, { dc, signal }) {
  const rights = rightsTable({ dc, signal, ask: questions => authorize(dc, questions, { signal }), draw });
  const account = () => ({
    valid: () => `Signed in: ${identity.name}.${identity.details.ExpirationTime ? ` The token expires ${dateTime(identity.details.ExpirationTime)}.` : ''}`,
    invalid: () => 'The agent does not know this token, or it has expired.',
    unknown: () => 'The token is sent with each request. The agent has not identified it.',
    anonymous: () => settings.acl ? 'You are not signed in, so the anonymous token applies.' : 'This agent does not require a token.',
  })[identity.state]();

  function draw() {
    render(host, h('div', { class: 'page settings' },
      h('h1', {}, 'Settings'),
      h('section', {}, h('h2', {}, 'Token'), h('p', {}, account()),
        h('p', { class: 'actions' }, h('a', { class: 'button', href: signInLink }, token() ? 'Use another token' : 'Sign in'), token() && h('button', { onclick: () => signIn('') }, 'Sign out')),
        token() && h('p', { class: 'soft' }, storageNote())),
      settings.acl && identity.state !== 'invalid' && h('section', {}, h('h2', {}, 'Your permissions'), rights.view()),
      h('section', {}, h('h2', {}, 'Appearance'), h('label', {}, 'Theme', h('select', { value: recall('theme') ?? '', onchange: event => wear(event.target.value || null) }, h('option', { value: '' }, 'system'), h('option', { value: 'light' }, 'light'), h('option', { value: 'dark' }, 'dark')))),
      h('section', {}, h('h2', {}, 'Shortcuts'), h('label', {}, h('input', { type: 'checkbox', checked: letters.on, onchange: event => { letters.on = event.target.checked; } }), 'Enable single-key shortcuts: press ? for the list')),
      h('section', {}, h('h2', {}, 'Changes from this tab'), changes.length ? h('ul', { class: 'changes-list' }, changes.map(change => h('li', {},
        h('span', { class: 'soft' }, clock(change.time, 'medium')), h('span', {}, change.words, ends[change.state] && ` – ${ends[change.state]}`, change.fault && ` – ${change.fault}`),
        change.undo && change.state === 'done' && h('button', { onclick: () => takeBack(change) }, 'Undo')))) : h('p', { class: 'soft' }, 'None yet.')),
      h('section', {}, h('h2', {}, 'About'), h('p', {}, `Consul.Fast ${settings.version} on ${settings.node}, datacenter ${settings.datacenter}`))));
  }

  function identified() {
    draw();
    if (settings.acl && identity.state !== 'invalid') rights.load(identity.details);
  }

  onChange(draw, signal);
  onIdentity(identified, signal);
  identified();
  refreshIdentity();
}
