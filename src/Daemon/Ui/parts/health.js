// Health icons, distinguished by shape and color: a ring, a triangle, a filled square. Only failing states are prominent.
import { h } from '../core/view.js';

const shapes = {
  passing: () => h('circle', { cx: 6, cy: 6, r: 3.25, fill: 'none', 'stroke-width': 1.5 }),
  warning: () => h('path', { d: 'M6 1.2 11.2 10.6H.8Z' }),
  critical: () => h('rect', { x: 1.25, y: 1.25, width: 9.5, height: 9.5, rx: 1.5 }),
  unknown: () => h('path', { d: 'M3 6h6', 'stroke-width': 1.5 }),
};

export const sign = (state, label = state) => h('svg', { class: `sign ${state}`, viewBox: '0 0 12 12', ...(label ? { role: 'img', 'aria-label': label } : { 'aria-hidden': 'true' }) }, shapes[state]());
/** Sort order: worst status first. */
export const rank = { critical: 0, warning: 1, passing: 2, unknown: 3 };
export const worst = item => item.ChecksCritical ? 'critical' : item.ChecksWarning ? 'warning' : item.ChecksPassing ? 'passing' : 'unknown';
