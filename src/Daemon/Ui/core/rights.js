// Caches the session token's permissions, as reported by the agent. The checks of one render are batched. Buttons stay enabled until
// the result arrives; the agent enforces ACLs in any case.
import { call, settings } from './api.js';
import { pulse } from './pulse.js';
import { onSession } from './session.js';

const mostTogether = 64, mostKnown = 2000, lifetime = 60_000;
const known = new Map(), listeners = new Set();
let asked = [];

onSession(() => known.clear());

/** Registers a listener that is called when a result differs from the assumed permission. */
export function onRights(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

/** @param access read, list or write */
export function may(dc, access, resource, name = '') {
  if (!settings.acl) return true;
  const key = JSON.stringify([dc, access, resource, name]), answer = known.get(key), now = Date.now();
  if (answer && now - answer.time < lifetime) return answer.allow;
  if (known.size > mostKnown) known.clear();
  if (!asked.length) setTimeout(ask);
  asked.push({ key, dc, question: { Resource: resource, Access: access, Segment: name } });
  known.set(key, { allow: answer?.allow ?? true, time: now });
  return answer?.allow ?? true;
}

/** Returns the attributes for a button that writes: disabled, with the reason, if the write cannot succeed. */
export function writing(dc, resource, name = '') {
  const reason = !pulse.writes ? 'Writes are currently unavailable' : !may(dc, 'write', resource, name) ? `Your token lacks ${resource}:write${name && ` on "${name}"`}` : null;
  return { disabled: !!reason, title: reason };
}

/**
 * Queries the agent for a token's permissions.
 * @param as the secret of the token to check, if it is not the session's token
 */
export async function authorize(dc, questions, { as, signal } = {}) {
  const answers = [];
  for (let at = 0; at < questions.length; at += mostTogether) {
    const body = JSON.stringify(questions.slice(at, at + mostTogether));
    answers.push(...(await call('internal/acl/authorize', { method: 'POST', query: { dc }, body, as, signal, isWrite: false })).data.map(answer => answer.Allow));
  }
  return answers;
}

async function ask() {
  const all = asked;
  asked = [];
  let isNews = false;
  for (const [dc, part] of Object.entries(Object.groupBy(all, each => each.dc))) {
    // If the request fails, the cached permissions stay unchanged.
    const answers = await authorize(dc, part.map(each => each.question)).catch(() => []);
    answers.forEach((allow, at) => {
      const answer = known.get(part[at].key);
      if (!answer || answer.allow === allow) return;
      answer.allow = allow;
      isNews = true;
    });
  }
  if (isNews) [...listeners].forEach(listener => listener());
}
