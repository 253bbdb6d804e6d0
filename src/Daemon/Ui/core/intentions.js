// Intentions define which services may call which. An intention is identified by its source, the source's cluster peer if any, and its
// destination. * matches all other services of one cluster.
import { withPeer } from './imports.js';
import { link } from './place.js';

const decode = part => { try { return decodeURIComponent(part); } catch { return part; } };

/** Consul's URLs include the namespaces: default:web:default:db. */
export const intentionLink = (dc, source, destination) => link(dc, 'intentions', ['default', source, 'default', destination].map(encodeURIComponent).join(':'));

export const linkTo = (dc, one) => withPeer(intentionLink(dc, one.SourceName, one.DestinationName), one.SourcePeer);
export const keyOf = one => `${one.SourceName} ${one.DestinationName} ${one.SourcePeer ?? ''}`;

export function namesOf(id = '', peer) {
  const [, source, , destination, ...rest] = id.split(':').map(decode);
  return destination && !rest.length ? { source, destination, peer } : null;
}

/** Normalizes permissions so that typed and stored versions compare equal: ignores property order, spelling and empty values. */
function plain(name, value) {
  if (Array.isArray(value)) return name === 'methods' ? value.map(method => String(method).toUpperCase()) : value;
  if (!value || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).filter(([, part]) => part && part.length !== 0).map(([key, part]) => [key.toLowerCase().replaceAll('_', ''), part]).sort());
}

/** The fields that users edit. Comparisons ignore who created the intention and when. */
const meaning = one => one && JSON.stringify([one.Permissions?.length ? one.Permissions : one.Action, one.Description ?? ''], plain);
export const isSame = (one, other) => meaning(one) === meaning(other);
export const isOf = (one, { source, destination, peer }) => one.SourceName === source && one.DestinationName === destination && one.SourcePeer === peer;

/** Returns the intention that decides the calls between two local services, or undefined if the default applies. */
export const deciding = (all, { source, destination }) => all
  .filter(one => !one.SourcePeer && [source, '*'].includes(one.SourceName) && [destination, '*'].includes(one.DestinationName)).sort((a, b) => b.Precedence - a.Precedence)[0];

/**
 * Selects the intentions for calls to or from a local service, and adds `isOverridden` to each. A peer's service is another service than
 * the local one of its name.
 * @param side the service's side: destination or source
 */
export function applyingTo(all, name, side) {
  const [own, far] = side === 'source' ? ['SourceName', 'DestinationName'] : ['DestinationName', 'SourceName'];
  const rules = all.filter(one => one.SourcePeer ? side === 'destination' && [name, '*'].includes(one[own]) : one[own] === name || (one[own] === '*' && one[far] !== name));
  const overrides = (other, one) => other.SourcePeer === one.SourcePeer && other.Precedence > one.Precedence && [one[far], '*'].includes(other[far]);
  // Only a wildcard for this service can be overridden entirely.
  return rules.map(one => ({ ...one, isOverridden: one[own] === '*' && rules.some(other => overrides(other, one)) }));
}
