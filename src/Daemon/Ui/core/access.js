// The objects of access control. What opens doors is dropped as it arrives, and fetched again for the moment in which it is wanted.
import { call, path } from './api.js';

/** By their names in addresses. `of` leads from a link to what it links: acl/tokens?policy=… */
export const kinds = {
  tokens: { one: 'token', title: 'Tokens', at: 'acl/token', id: 'AccessorID', nameOf: item => item.Description || item.AccessorID },
  policies: { one: 'policy', title: 'Policies', at: 'acl/policy', id: 'ID', nameOf: item => item.Name, of: 'policy' },
  roles: { one: 'role', title: 'Roles', at: 'acl/role', id: 'ID', nameOf: item => item.Name, of: 'role' },
  'auth-methods': { one: 'auth method', title: 'Auth methods', at: 'acl/auth-method', id: 'Name', nameOf: item => item.Name, of: 'authmethod' },
};

const secrets = new Set(['SecretID', 'ServiceAccountJWT']);

/** The same without secrets, at any depth. */
export const bare = data => JSON.parse(JSON.stringify(data, (name, value) => secrets.has(name) ? undefined : value));

export const secretOf = async (dc, accessor) => (await call(`acl/token/${path(accessor)}`, { query: { dc } })).data.SecretID;

/** What is read and does not exist is refused like an unknown token. */
export const isGone = fault => fault.kind === 'missing' || fault.message === 'ACL not found';

/** Resolves to null when there is none. */
async function readOne(dc, kind, id) {
  try {
    return bare((await call(`${kind.at}/${path(id)}`, { query: { dc } })).data);
  } catch (fault) {
    if (isGone(fault)) return null;
    throw fault;
  }
}

const store = async (dc, kind, id, item) => bare((await call(id ? `${kind.at}/${path(id)}` : kind.at, { method: 'PUT', query: { dc }, body: JSON.stringify(item) })).data);

/** The agent knows no conditions for these, so each is looked at first. By its hash: a secondary datacenter has indexes of its own. */
const isAsSeen = async (dc, kind, seen) => (await readOne(dc, kind, seen[kind.id]))?.Hash === seen.Hash;

/**
 * Makes or changes one.
 * @param before as it was read; null for a new one
 * @returns as it is now, or null when somebody else has changed it since
 */
export async function save(dc, kind, item, before) {
  if (!before) return store(dc, kind, '', item);
  return await isAsSeen(dc, kind, before) ? store(dc, kind, before[kind.id], item) : null;
}

/** Resolves to false when somebody else has changed it since it was seen. */
export async function erase(dc, kind, seen) {
  if (!await isAsSeen(dc, kind, seen)) return false;
  await call(`${kind.at}/${path(seen[kind.id])}`, { method: 'DELETE', query: { dc } });
  return true;
}

/** What is linked to one: [tokens, roles] */
export async function users(dc, kind, id, signal) {
  const ask = at => call(at, { query: { dc, [kind.of]: id }, signal }).then(reply => bare(reply.data));
  return Promise.all([ask('acl/tokens'), kind.of === 'policy' ? ask('acl/roles') : []]);
}
