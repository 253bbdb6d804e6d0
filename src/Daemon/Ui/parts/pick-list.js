// A multi-select field. Selected items can be removed, and new items are added by autocompleting their name.
import { h } from '../core/view.js';

/**
 * @param names the existing names, which the browser suggests
 * @param free whether other names are accepted too
 */
export function picks({ label, chosen, names, free = false, hint, onChange }) {
  const id = `choices-${label.toLowerCase().replaceAll(' ', '-')}`;
  const add = event => {
    const name = event.target.value.trim();
    if (!name) return;
    const isKnown = free || names.includes(name);
    event.target.setCustomValidity(isKnown ? '' : `${name} does not exist`);
    if (!isKnown) return event.target.reportValidity();
    event.target.value = '';
    if (!chosen.includes(name)) onChange([...chosen, name]);
  };
  return h('fieldset', { class: 'picks' },
    h('legend', {}, label),
    chosen.map(name => h('span', { key: name, class: 'tag' }, name, h('button', { type: 'button', class: 'plain', 'aria-label': `Remove ${name}`, onclick: () => onChange(chosen.filter(other => other !== name)) }, '×'))),
    h('input', {
      key: ' add', list: id, 'aria-label': `Add to ${label.toLowerCase()}`, placeholder: 'Add', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', onchange: add,
      oninput: event => event.target.setCustomValidity(''),
      onkeydown: event => { if (event.key === 'Enter') { event.preventDefault(); add(event); } },
    }),
    h('datalist', { id }, names.filter(name => !chosen.includes(name)).map(name => h('option', { value: name }))),
    hint && h('p', { class: 'soft' }, hint));
}
