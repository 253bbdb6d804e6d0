// What a screen says when it has no data to show.
import { h } from '../core/view.js';
import { settings } from '../core/api.js';
import { link } from '../core/place.js';
import { may } from '../core/rights.js';

const words = {
  loading: ['Loading', ''],
  offline: ['The agent does not answer', 'This page tries again by itself.'],
  leaderless: ['The cluster has no leader', 'Nothing can be written until a majority of the servers agree on one. Check that they run and reach each other.'],
  denied: ['Your token may not read this', ''],
  refused: ['The agent refused the request', ''],
  missing: ['Not found', 'It may have been removed.'],
};

/**
 * @param detail what the agent said, or what was looked for
 * @param needs the permission that is missing when this is not permitted: "node:read"
 */
export function notice(kind, detail, { needs, title, help, action } = {}) {
  if (detail === 'No path to datacenter') return notice(kind, '', { title: 'This datacenter is not known here', help: 'Its name is mistyped, or none of its servers can be reached.', action: h('a', { href: link(settings.datacenter, 'overview') }, `Go to ${settings.datacenter}`) });
  const [usual, usualHelp] = words[kind] ?? words.refused;
  const denied = kind === 'denied';
  return h('section', { class: `notice ${kind}`, role: kind === 'loading' ? 'status' : null },
    h('h2', {}, title ?? usual),
    denied ? h('p', {}, needs && `It takes ${needs}. `, h('a', { href: 'setting' }, 'Sign in with another token')) : (help ?? usualHelp) && h('p', {}, help ?? usualHelp),
    detail && h('pre', {}, detail),
    action);
}

/** Nothing there yet, or nothing that this token may see. */
export const none = (dc, resource, title, command, name) => may(dc, 'read', resource, name) ? empty(title, command) : notice('denied', '', { title: 'Your token may read none', needs: `${resource}:read` });

/** Nothing there yet, and the command that makes one. */
export const empty = (title, command) => h('section', { class: 'notice' }, h('h2', {}, title), command && [h('p', {}, 'Make one with '), h('pre', {}, command)]);
