// Describes intentions and mesh rules in plain language.
import { h } from '../core/view.js';

/** Returns allow, deny, or app-aware for an intention with L7 permissions. */
export const actionOf = one => one.Permissions?.length ? 'app-aware' : one.Action;

const badges = { allow: ['Allow', 'M2 6.5 5 9.5 10 3'], deny: ['Deny', 'M3 3l6 6M9 3 3 9'], 'app-aware': ['Per request', 'M2 3h8M3.5 6h5M5 9h2'], overridden: ['Overridden', 'M3 6h6'] };

/** Shows an action by label, icon and color. */
export const badge = action => h('span', { class: `badge ${action}` }, h('svg', { viewBox: '0 0 12 12', 'aria-hidden': 'true' }, h('path', { d: badges[action][1] })), badges[action][0]);

/** Returns the parts of a sentence, in which names are objects. A wildcard source covers only its own cluster. */
function say({ SourceName: from, SourcePeer: peer, DestinationName: to, Action, Permissions }) {
  const some = Permissions?.length > 0, denied = !some && Action === 'deny', any = denied ? 'no' : 'any';
  const who = from === '*' ? `${any} ${to === '*' ? '' : 'other '}${peer ? '' : 'local '}service` : { name: from };
  const whom = to !== '*' ? { name: to } : from === '*' ? (peer ? 'any local service' : denied ? 'another' : 'any other') : `${any} other service`;
  return [who, ...peer ? ['from peer', { name: peer }] : [], some ? 'may send some requests to' : denied && from !== '*' && to !== '*' ? 'may not call' : 'may call', whom];
}

const start = text => text[0].toUpperCase() + text.slice(1);
export const words = one => say(one).map(part => part.name ?? part).join(' ');
export const sentence = one => say(one).map((part, at) => [at > 0 && ' ', part.name ? h('b', {}, part.name) : at ? part : start(part)]);

const header = each => `${each.Invert ? 'not ' : ''}${each.Name} ${each.Present ? 'is present' : each.Exact !== undefined ? `is ${each.Exact}` : each.Prefix ? `starts with ${each.Prefix}` : each.Suffix ? `ends with ${each.Suffix}` : each.Contains ? `contains ${each.Contains}` : `matches ${each.Regex}`}`;

/** Describes the requests that an HTTP match applies to: "GET /admin…, header x-test is present". */
export function requests(http) {
  const { PathExact, PathPrefix, PathRegex, Methods, Header, QueryParam } = http ?? {};
  const place = PathExact ?? (PathPrefix && PathPrefix !== '/' ? `${PathPrefix}…` : PathRegex && `paths matching ${PathRegex}`);
  const all = [
    [Methods?.join(', '), place].filter(Boolean).join(' '),
    ...(Header ?? []).map(each => `header ${header(each)}`),
    ...(QueryParam ?? []).map(each => `parameter ${header(each)}`),
  ].filter(Boolean);
  return all.join(', ') || 'everything else';
}
