// The sign-in form. A token that the agent rejects does not replace the current one.
import { h } from '../core/view.js';
import { settings } from '../core/api.js';
import { identify } from '../core/identity.js';
import { signIn } from '../core/session.js';

export const signInLink = 'setting/sign-in';
export const storageNote = () => ['The browser stores the token until you sign out or close the last tab.', !isSecureContext && ' This connection is not encrypted: others on the network can read the token.'];

/** @param onDone called after a successful sign-in */
export function signInForm({ draw, onDone }) {
  let error = '', isBusy = false;

  async function submit(event) {
    event.preventDefault();
    const secret = event.target.elements.token.value.trim();
    // An HTTP header cannot carry other characters.
    const isWellFormed = /^[ -~]+$/.test(secret);
    isBusy = true;
    draw();
    const isRejected = !isWellFormed || (await identify(secret)).state === 'invalid';
    isBusy = false;
    error = isRejected ? 'The agent does not know this token, or it has expired. Enter its secret ID, not its accessor ID.' : '';
    if (isRejected) return draw();
    signIn(secret);
    onDone?.();
  }

  const view = () => h('form', { key: 'sign-in', class: 'sign-in', onsubmit: submit },
    h('h1', {}, 'Sign in to Consul.Fast'),
    h('p', { class: 'soft' }, settings.acl ? `Datacenter ${settings.datacenter} uses ACLs. Enter the secret ID of your ACL token.` : 'ACLs are disabled on this agent, so it does not require a token.'),
    h('label', {}, 'Token', h('input', { name: 'token', type: 'password', required: true, autofocus: true, autocomplete: 'off', 'aria-label': 'Token' })),
    error && h('p', { key: 'error', class: 'fault', role: 'alert' }, error),
    h('button', { class: 'main', disabled: isBusy }, 'Sign in'),
    h('p', { class: 'soft' }, storageNote()));

  return { view };
}
