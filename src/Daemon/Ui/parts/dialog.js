// Modal dialogs. Escape always cancels.
import { h, render } from '../core/view.js';
import { onSession } from '../core/session.js';

onSession(() => document.querySelectorAll('dialog').forEach(dialog => dialog.close()));

/**
 * Opens a dialog. Resolves to the value passed to close(), or to undefined.
 * @param draw (close, redraw) → the dialog's content
 */
export function openDialog(label, draw) {
  const host = document.body.appendChild(document.createElement('dialog'));
  host.setAttribute('aria-label', label);
  return new Promise(done => {
    let answer;
    const close = value => { answer = value; host.close(); };
    const redraw = () => render(host, draw(close, redraw));
    host.onclose = () => { host.remove(); done(answer); };
    host.onclick = event => { if (event.target === host) host.close(); };
    redraw();
    host.showModal();
  });
}

/**
 * Asks for confirmation before an action that affects others.
 * @param typed text that the user must type to confirm a high-risk action
 */
export function confirm({ title, words, action, typed }) {
  let text = '';
  return openDialog(title, (close, redraw) => [
    h('h2', {}, title),
    h('p', {}, words),
    typed && h('label', {}, h('span', {}, 'Type ', h('b', {}, typed), ' to confirm'), h('input', { value: text, autocomplete: 'off', spellcheck: 'false', oninput: event => { text = event.target.value; redraw(); } })),
    h('footer', {},
      h('button', { onclick: () => close(false) }, 'Cancel'),
      h('button', { class: 'main', disabled: !!typed && text !== typed, onclick: () => close(true) }, action)),
  ]);
}
