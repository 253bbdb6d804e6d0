// Keyboard shortcuts and double clicks. Single-letter shortcuts are ignored in text fields, and users of speech input can disable them.
import { keep, recall } from './taste.js';

const bindings = new Set();
let before = '';

export const letters = {
  get on() { return recall('letters') !== 'off'; },
  set on(value) { keep('letters', value ? null : 'off'); },
};

/**
 * @param key a letter, a sequence of two letters ("g s"), or "Ctrl+k"
 * @param words the description in the shortcut list
 */
export function bind(key, words, run, signal) {
  const binding = { key, words, run };
  bindings.add(binding);
  signal?.addEventListener('abort', () => bindings.delete(binding));
}

/** Returns the active shortcuts, without duplicates. */
export const bound = () => [...new Map([...bindings].map(binding => [binding.key, binding.words]))];

/** Presses the main button of the open editor, so that the shortcut passes the same checks as a click. */
function save(event) {
  if (event.repeat || document.querySelector('dialog[open]')) return;
  // A field that accepts its text on losing the focus must accept it now.
  if (event.target.form) event.target.dispatchEvent(new Event('change'));
  document.querySelector('main form .main, main [data-save]')?.click();
}

bind('Ctrl+s', 'Save', save);

// The second click of a double click would repeat the action, or hit the button or dialog backdrop that has taken the first button's place.
addEventListener('click', event => {
  if (event.detail < 2 || !(event.target.closest('button') || event.target.matches('dialog'))) return;
  event.preventDefault();
  event.stopImmediatePropagation();
}, { capture: true });

addEventListener('keydown', event => {
  if (event.defaultPrevented || event.altKey || event.isComposing) return;
  const writes = event.target.matches?.('input:not([type=checkbox]), textarea, select');
  const control = event.ctrlKey || event.metaKey;
  if (event.key === 'Escape' && writes) event.target.blur();
  if (!control && (writes || !letters.on || document.querySelector('dialog[open]'))) return;
  const pressed = control ? `Ctrl+${event.key.toLowerCase()}` : event.key;
  const found = [...bindings].findLast(({ key }) => key === `${before} ${pressed}`) ?? [...bindings].findLast(({ key }) => key === pressed);
  before = control ? '' : event.key;
  if (!found) return;
  before = '';
  event.preventDefault();
  found.run(event);
});
