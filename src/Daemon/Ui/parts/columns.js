// The column titles above a row list. The list's class selects the column widths.
import { h } from '../core/view.js';

export const columns = (listClass, ...titles) => h('div', { class: `columns ${listClass}`, 'aria-hidden': 'true' }, titles.map(title => h('span', {}, title)));
