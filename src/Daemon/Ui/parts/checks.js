// Health checks and their output. The worst come first, because users look for those.
import { h } from '../core/view.js';
import { since } from '../core/words.js';
import { rank, sign } from './health.js';

/** Returns the address that an instance listens on. */
export const addressOf = ({ Node, Service }) => Service.SocketPath || `${Service.Address || Node.Address}${Service.Port ? `:${Service.Port}` : ''}`;

export const byTrouble = checks => [...checks].sort((a, b) => (rank[a.Status] ?? 0) - (rank[b.Status] ?? 0) || a.Name.localeCompare(b.Name));
/** Returns the status of the worst check. */
export const stateOf = checks => checks.length ? byTrouble(checks)[0].Status : 'unknown';

/** @param outages supplies the time at which a check began to fail */
export const checkList = (checks, outages) => h('ul', { class: 'checks-list' }, byTrouble(checks).map(check => h('li', { key: `${check.Node} ${check.CheckID}` },
  h('h3', {}, sign(check.Status), check.Name || check.CheckID),
  h('p', { class: 'soft' }, [`${check.Status} ${since(outages.ofCheck(check))}`.trim(), check.ServiceID ? `service ${check.ServiceName || check.ServiceID}` : 'node check', check.Type && `type ${check.Type}`, check.CheckID !== check.Name && check.CheckID].filter(Boolean).join('  ·  ')),
  check.Notes && h('p', {}, check.Notes),
  check.Output && h('pre', { class: 'output' }, check.Output))));

/** Renders name-value pairs. Values that are HTTP URLs become links. */
export const facts = pairs => h('dl', { class: 'facts-list' }, pairs.filter(([, value]) => value !== undefined && value !== null && value !== '' && value !== false).map(([name, value]) => h('div', { key: name },
  h('dt', {}, name),
  h('dd', {}, typeof value === 'string' && /^https?:\/\/\S+$/.test(value) ? h('a', { href: value, target: '_blank', rel: 'noreferrer' }, value) : value))));
