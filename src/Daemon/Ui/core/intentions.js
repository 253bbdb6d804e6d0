// Intentions define which services may call which. An intention is identified by its source and destination; * matches all other services.
import { link } from './place.js';

const decode = part => { try { return decodeURIComponent(part); } catch { return part; } };

/** Consul's URLs include the namespaces: default:web:default:db. */
export const intentionLink = (dc, source, destination) => link(dc, 'intentions', ['default', source, 'default', destination].map(encodeURIComponent).join(':'));

export function namesOf(id = '') {
  const [, source, , destination, ...rest] = id.split(':').map(decode);
  return destination && !rest.length ? { source, destination } : null;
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
/** Sources of cluster peers match no local service, so the UI neither shows nor edits them. */
export const isLocal = one => !one.SourcePeer;
export const isOf = (one, { source, destination }) => one.SourceName === source && one.DestinationName === destination;
