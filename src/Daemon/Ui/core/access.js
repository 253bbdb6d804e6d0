// ACL objects. Secrets are stripped from responses on arrival, and fetched again only when they are needed.
import { call, path } from './api.js';
import { rethrowUnlessApplied } from './changes.js';
import { authorize } from './rights.js';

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

/** Reading an object that does not exist can be denied with the same error as a request with an unknown token. */
export const mayBeGone = fault => fault.kind === 'missing' || fault.text === 'ACL not found';

/** Resolves to null if the object does not exist. */
export async function readOne(dc, kind, id) {
  try {
    return bare((await call(`${kind.at}/${path(id)}`, { query: { dc } })).data);
  } catch (fault) {
    if (!mayBeGone(fault)) throw fault;
    // This request fails if the session's token is the unknown object.
    if (fault.kind !== 'missing') await authorize(dc, [{ Resource: 'acl', Access: 'read' }]);
    return null;
  }
}

/** Resolves to the object. Its `warnings` name the parts of a policy's rules that the agent ignores. */
async function store(dc, kind, id, item) {
  const { data, headers } = await call(id ? `${kind.at}/${path(id)}` : kind.at, { method: 'PUT', query: { dc }, body: JSON.stringify(item) });
  return { ...bare(data), warnings: headers.get('X-Consul-ACL-Rules-Warning') };
}

/** ACL writes have no check-and-set, so the object is read first. Compares hashes, because a secondary datacenter has its own indexes. */
export const isAsSeen = async (dc, kind, seen) => (await readOne(dc, kind, seen[kind.id]))?.Hash === seen.Hash;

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
  await call(`${kind.at}/${path(seen[kind.id])}`, { method: 'DELETE', query: { dc } })
    .catch(error => rethrowUnlessApplied(error, async () => !await readOne(dc, kind, seen[kind.id])));
  return true;
}

/** Resolves to the {tokens, roles} of a datacenter that get permissions from a policy or role, including the tokens of such roles. */
export async function users(dc, kind, id, signal) {
  const ask = (at, filter) => call(at, { query: { dc, ...filter }, signal }).then(reply => bare(reply.data));
  const roles = kind.of === 'policy' ? await ask('acl/roles', { policy: id }) : [];
  const tokens = await Promise.all([{ [kind.of]: id }, ...roles.map(role => ({ role: role.ID }))].map(filter => ask('acl/tokens', filter)));
  return { tokens: [...new Map(tokens.flat().map(token => [token.AccessorID, token])).values()], roles };
}

/** Returns the variable of a templated policy, whose spelling depends on the agent's API version. */
export const templateVariable = ({ TemplateVariables: variables }) => variables?.Name ?? variables?.name ?? '';
