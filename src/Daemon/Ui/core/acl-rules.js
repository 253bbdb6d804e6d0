// Finds the resource names that a token's rules mention, and the line of a mistake. Only the agent evaluates and validates rules.
import { templateVariable } from './access.js';
import { call, path } from './api.js';

const tokens = /#.*|\/\/.*|\/\*[^]*?\*\/|("(?:[^"\\]|\\.)*"|[\w.-]+)|([{}[\]=:])/g;
const unquote = text => { try { return text.startsWith('"') ? JSON.parse(text) : text; } catch { return text.slice(1, -1); } };

/** Returns [{labels, value, offset}] for the blocks and assignments of rules in HCL or JSON. `labels` begin with those of the outer blocks. */
function itemsIn(rules) {
  const items = [], blocks = [];
  let labels = [], isValue = false;
  for (const { 1: word, 2: mark, index: offset } of rules.matchAll(tokens)) {
    if (word) {
      if (isValue) items.push({ labels: [...blocks.flat(), ...labels], value: unquote(word), offset });
      labels = isValue ? [] : [...labels, unquote(word)];
      isValue = false;
    } else if (mark === '=' || mark === ':') {
      isValue = true;
    } else if (mark) {
      if (mark === '{' || mark === '[') {
        blocks.push(labels);
        items.push({ labels: blocks.flat(), offset });
      } else {
        blocks.pop();
      }
      labels = [];
      isValue = false;
    }
  }
  return items;
}

/** Returns [{resource, name, isPrefix}]. */
const scopesIn = (rules, isLegacy) => itemsIn(rules).filter(({ labels, value }) => value === undefined && labels.length > 1)
  .map(({ labels: [kind, name] }) => ({ resource: kind.replace(/_prefix$/, ''), name, isPrefix: isLegacy || kind.endsWith('_prefix') }));

/** Rewrites the agent's positions, and its errors that name Go's types. */
export const withLines = text => text.replace(/(^|, )(?:Failed to parse ACL rules: )?At (\d+):\d+: /g, (_, comma, line) => `${comma && '. '}Line ${line}: `)
  .replace(/root\.\S+ unknown type for string \*ast\.\w+/, 'expected a level in quotes, such as "read"')
  .replace(/Unknown token: \d+:\d+ IDENT (\S+)/, 'put $1 in quotes')
  .replace('unknown slice type: *ast.LiteralType', 'expected a name and a block, such as key "name" { policy = "read" }');

/** Explains the agent's rejection of rules. The error for an invalid level has no position, but quotes the rule. */
export function explainRules(error, rules) {
  const [, kind, isIntentions, rule] = /^Invalid (\w+)( intentions)? policy: (.*)/.exec(error) ?? [];
  if (!kind) return withLines(error);
  const quoted = rule.match(/"(?:[^"\\]|\\.)*"/g).map(unquote), isBlock = rule.startsWith('&'), level = quoted[isBlock ? isIntentions ? 2 : 1 : 0];
  const field = !isBlock ? kind : isIntentions ? 'intentions' : 'policy';
  const items = itemsIn(rules).filter(({ labels }) => labels[0]?.toLowerCase() === kind && (!isBlock || labels[1] === quoted[0]));
  const item = items.find(({ labels, value }) => value === level && labels.at(-1).toLowerCase() === field) ?? items[0];
  const problem = level ? `${field} = ${JSON.stringify(level)} is invalid` : `${kind} ${JSON.stringify(quoted[0])} has no policy`;
  return `${item ? `Line ${rules.slice(0, item.offset).split('\n').length}: ` : ''}${problem}. Use "read", "write"${/^key(_prefix)?$/.test(kind) ? ', "list"' : ''} or "deny".`;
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
