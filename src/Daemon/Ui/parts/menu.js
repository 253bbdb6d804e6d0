// Tab links between the sections of one screen.
import { h } from '../core/view.js';

/** @param items [[URL segment, title, count], …] */
export const tabs = (label, address, items, chosen) => h('nav', { class: 'tabs', 'aria-label': label }, items.map(([name, title, number]) =>
  h('a', { key: name, href: `${address}/${name}`, 'aria-current': name === chosen ? 'page' : null }, title, number !== undefined && h('span', { class: 'soft' }, ` ${number}`))));
