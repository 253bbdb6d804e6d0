// ACL objects. Secrets are stripped from responses on arrival, and fetched again only when they are needed.
import { call, path } from './api.js';

/** Keyed by URL segment. `of` is the query parameter that lists the objects linked to this kind: acl/tokens?policy=… */
export const kinds = {
  tokens: { one: 'token', title: 'Tokens', at: 'acl/token', id: 'AccessorID', nameOf: item => item.Description || item.AccessorID },
  policies: { one: 'policy', title: 'Policies', at: 'acl/policy', id: 'ID', nameOf: item => item.Name, of: 'policy' },
  roles: { one: 'role', title: 'Roles', at: 'acl/role', id: 'ID', nameOf: item => item.Name, of: 'role' },
  'auth-methods': { one: 'auth method', title: 'Auth methods', at: 'acl/auth-method', id: 'Name', nameOf: item => item.Name, of: 'authmethod' },
};

const secrets = new Set(['SecretID', 'ServiceAccountJWT']);

/** Returns a copy without secrets, at any depth. */
export const bare = data => JSON.parse(JSON.stringify(data, (name, value) => secrets.has(name) ? undefined : value));

export const secretOf = async (dc, accessor) => (await call(`acl/token/${path(accessor)}`, { query: { dc } })).data.SecretID;

/** Reading an object that does not exist is denied with the same error as an unknown token. */
export const isGone = fault => fault.kind === 'missing' || fault.message === 'ACL not found';

/** Resolves to null if the object does not exist. */
async function readOne(dc, kind, id) {
  try {
    return bare((await call(`${kind.at}/${path(id)}`, { query: { dc } })).data);
  } catch (fault) {
    if (isGone(fault)) return null;
    throw fault;
  }
}

const store = async (dc, kind, id, item) => bare((await call(id ? `${kind.at}/${path(id)}` : kind.at, { method: 'PUT', query: { dc }, body: JSON.stringify(item) })).data);

/** ACL writes have no check-and-set, so the object is read first. Compares hashes, because a secondary datacenter has its own indexes. */
const isAsSeen = async (dc, kind, seen) => (await readOne(dc, kind, seen[kind.id]))?.Hash === seen.Hash;

/**
 * Creates or updates an ACL object.
 * @param before the object as it was read; null for a new object
 * @returns the saved object, or null if it was modified since it was read
 */
export async function save(dc, kind, item, before) {
  if (!before) return store(dc, kind, '', item);
  return await isAsSeen(dc, kind, before) ? store(dc, kind, before[kind.id], item) : null;
}

/** Resolves to false if the object was modified since it was read. */
export async function erase(dc, kind, seen) {
  if (!await isAsSeen(dc, kind, seen)) return false;
  await call(`${kind.at}/${path(seen[kind.id])}`, { method: 'DELETE', query: { dc } });
  return true;
}

/** Returns the objects that link to this one: [tokens, roles] */
export async function users(dc, kind, id, signal) {
  const ask = at => call(at, { query: { dc, [kind.of]: id }, signal }).then(reply => bare(reply.data));
  return Promise.all([ask('acl/tokens'), kind.of === 'policy' ? ask('acl/roles') : []]);
}

/** Returns the variable of a templated policy, whose spelling depends on the agent's API version. */
export const templateVariable = ({ TemplateVariables: variables }) => variables?.Name ?? variables?.name ?? '';
