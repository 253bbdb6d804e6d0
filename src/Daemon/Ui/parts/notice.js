// The loading, error and empty states of a screen.
import { h } from '../core/view.js';
import { settings } from '../core/api.js';
import { explain } from '../core/causes.js';
import { identity } from '../core/identity.js';
import { link } from '../core/place.js';
import { may } from '../core/rights.js';
import { token } from '../core/session.js';
import { signInLink } from './sign-in-form.js';

const words = {
  loading: ['Loading', ''],
  offline: ['The agent is not responding', 'Retrying automatically.'],
  leaderless: ['The cluster has no leader', 'Writes are unavailable until a quorum of servers elects a leader. Check that the servers are running and can reach each other.'],
  denied: ['Your token cannot read this', ''],
  refused: ['The agent rejected the request', ''],
  missing: ['Not found', 'It may have been removed.'],
};

/**
 * @param detail the agent's error message, or the name that was not found
 * @param needs the required permission, shown if the request was denied: "node:read"
 */
export function notice(kind, detail, { needs, title, help, action } = {}) {
  if (detail === explain('No path to datacenter').explanation) return notice(kind, '', { title: 'Unknown datacenter', help: 'Its name is mistyped, or none of its servers can be reached.', action: h('a', { href: link(settings.datacenter, 'overview') }, `Go to ${settings.datacenter}`) });
  const [usual, usualHelp] = words[kind] ?? words.refused;
  const denied = kind === 'denied', isRevoked = denied && identity.state === 'invalid';
  return h('section', { class: `notice ${kind}`, role: kind === 'loading' ? 'status' : null },
    h('h2', {}, title ?? usual),
    denied ? h('p', {}, isRevoked ? 'It has expired or was deleted. ' : needs && `Requires ${needs}. `, h('a', { href: signInLink }, token() ? 'Sign in with another token' : 'Sign in')) : (help ?? usualHelp) && h('p', {}, help ?? usualHelp),
    detail && !isRevoked && h('pre', {}, detail),
    action);
}

/** The state for a list that is empty, or that this token cannot read. */
export const none = (dc, resource, title, command, name) => may(dc, 'read', resource, name) ? empty(title, command) : notice('denied', '', { title: 'Your token cannot read these', needs: `${resource}:read` });

/** The empty state, with the command that creates the first item. */
export const empty = (title, command) => h('section', { class: 'notice' }, h('h2', {}, title), command && [h('p', {}, 'Create one with '), h('pre', {}, command)]);
