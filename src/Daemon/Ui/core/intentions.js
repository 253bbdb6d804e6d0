// Which services may call which. An intention is known by the names of both; a star stands for all others.
import { link } from './place.js';

const decode = part => { try { return decodeURIComponent(part); } catch { return part; } };

/** Consul's addresses name the namespaces, too: default:web:default:db. */
export const intentionLink = (dc, source, destination) => link(dc, 'intentions', ['default', source, 'default', destination].map(encodeURIComponent).join(':'));

export function namesOf(id = '') {
  const [, source, , destination, ...rest] = id.split(':').map(decode);
  return destination && !rest.length ? { source, destination } : null;
}

/** Permissions without what differs between those that were typed and those that were stored: order, spelling, what is empty. */
function plain(name, value) {
  if (Array.isArray(value)) return name === 'methods' ? value.map(method => String(method).toUpperCase()) : value;
  if (!value || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).filter(([, part]) => part && part.length !== 0).map(([key, part]) => [key.toLowerCase().replaceAll('_', ''), part]).sort());
}

/** What people decide about; who made it and when does not count. */
const meaning = one => one && JSON.stringify([one.Permissions?.length ? one.Permissions : one.Action, one.Description ?? ''], plain);
export const isSame = (one, other) => meaning(one) === meaning(other);
export const isOf = (one, { source, destination }) => one.SourceName === source && one.DestinationName === destination;
