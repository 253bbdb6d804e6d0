// Finds the resource names that a token's rules mention. The agent decides the access to each name, so the UI never evaluates rules.
import { templateVariable } from './access.js';
import { call, path } from './api.js';

const tokens = /#.*|\/\/.*|\/\*[^]*?\*\/|("(?:[^"\\]|\\.)*"|[\w.-]+)|([{}[\]=:])/g;
const unquote = text => { try { return text.startsWith('"') ? JSON.parse(text) : text; } catch { return text.slice(1, -1); } };

/** Returns [{resource, name, isPrefix}] for rules in HCL or JSON. */
function scopesIn(rules, isLegacy) {
  const scopes = [], blocks = [];
  let labels = [], isValue = false;
  for (const [, word, mark] of rules.matchAll(tokens)) {
    if (word) {
      labels = isValue ? [] : [...labels, unquote(word)];
      isValue = false;
    } else if (mark === '=' || mark === ':') {
      isValue = true;
    } else if (mark) {
      if (mark === '{' || mark === '[') blocks.push(labels);
      else blocks.pop();
      const [kind, name] = blocks.flat();
      if (name !== undefined) scopes.push({ resource: kind.replace(/_prefix$/, ''), name, isPrefix: isLegacy || kind.endsWith('_prefix') });
      labels = [];
      isValue = false;
    }
  }
  return scopes;
}

/** Resolves to {scopes, isComplete}. Reading the token's policies and roles requires acl:read; without it, the scopes are incomplete. */
export async function loadScopes(dc, token, signal) {
  let isComplete = true;
  async function readAll(kind, links) {
    const found = [];
    for (const id of new Set(links.map(each => each.ID))) {
      try {
        found.push((await call(`acl/${kind}/${path(id)}`, { query: { dc }, signal })).data);
      } catch (error) {
        if (error.kind !== 'denied') throw error;
        isComplete = false;
        break;
      }
    }
    return found;
  }
  const holders = [token, ...await readAll('role', token.Roles ?? [])], linked = field => holders.flatMap(holder => holder[field] ?? []);
  const scopes = [
    ...(await readAll('policy', linked('Policies'))).flatMap(policy => scopesIn(policy.Rules, false)),
    ...scopesIn(token.Rules ?? '', true),
    ...linked('ServiceIdentities').flatMap(({ ServiceName }) => [ServiceName, `${ServiceName}-sidecar-proxy`]).map(name => ({ resource: 'service', name, isPrefix: false })),
    ...linked('NodeIdentities').map(({ NodeName }) => ({ resource: 'node', name: NodeName, isPrefix: false })),
    ...linked('TemplatedPolicies').map(each => [each.TemplateName, templateVariable(each)]).filter(([, Name]) => Name).flatMap(([TemplateName, Name]) =>
      (TemplateName === 'builtin/service' ? [Name, `${Name}-sidecar-proxy`] : [Name]).map(name => ({ resource: TemplateName === 'builtin/node' ? 'node' : 'service', name, isPrefix: false }))),
  ];
  return { scopes: [...new Map(scopes.map(scope => [JSON.stringify(scope), scope])).values()], isComplete };
}
