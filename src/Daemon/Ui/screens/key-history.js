// The previous versions of one key. Restoring a version uses check-and-set, so it never overwrites a concurrent change.
import { h } from '../core/view.js';
import { call, path } from '../core/api.js';
import { changed } from '../core/changes.js';
import { writing } from '../core/rights.js';
import { addressable, open } from '../core/store.js';
import { turns } from '../core/turns.js';
import { catchUp } from '../core/watch.js';
import { bytes, clock, count } from '../core/words.js';
import { diff } from '../parts/text-diff.js';

const most = 50;

/**
 * @param draw re-renders the screen
 * @param reload reads the key again
 */
export function keyHistory({ dc, signal, draw, reload }) {
  let key = null, versions = null, index = 0, selected = null, fault = null;
  const turn = turns();
  const address = (route, name) => `${route}/${path(...name.split('/'))}`;

  /** Opens the panel for a key, or closes it for null. */
  function show(next) {
    key = next;
    versions = selected = fault = null;
    return look();
  }

  async function look() {
    const asked = key, counts = turn();
    if (asked === null) return;
    let reply, problem = null;
    try {
      if (addressable(asked)) reply = await call(address('kv-history', asked), { query: { dc, limit: most }, signal });
      else problem = 'The history of this key is unavailable, because a URL cannot express its name.';
    } catch (failure) {
      problem = failure.message.includes('no history rule') ? 'No history is recorded for this key. An operator can enable it with "consul-fast operator kv-history set".' : failure.message;
    }
    if (asked !== key || signal.aborted || !counts()) return;
    fault = problem;
    versions = reply?.data.map(open) ?? null;
    index = reply?.index ?? 0;
    draw();
  }

  /** Resolves to the index of the rollback, or to null if the key changed after `cas`. */
  async function rollBack(name, at, cas) {
    const reply = await call(address('kv-rollback', name), { method: 'PUT', query: { dc, at, cas } });
    if (reply.data?.Changes.some(change => change.Action === 'skip')) throw new Error('the key is locked, or was locked in that version');
    return reply.status === 409 ? null : reply.data.Index;
  }

  async function restore(version) {
    const name = key, current = versions[0].Index;
    selected = null;
    try {
      const done = await rollBack(name, version.Index, index);
      if (done === null) changed(`${name} was changed concurrently: nothing was restored`);
      else changed(`Restored ${name}`, async () => await rollBack(name, current, done) !== null);
      catchUp();
    } catch (problem) {
      changed(`${name} was not changed: ${problem.message}`);
    }
    await reload();
  }

  function row(version, place) {
    const current = versions[0], isOpen = selected === version.Index && place > 0, { disabled, title } = writing(dc, 'key', key);
    const facts = [version.Time && clock(Date.parse(version.Time), 'medium'), version.Deleted ? 'deleted' : bytes(version.bytes.length), version.TTL && `TTL ${version.TTL}`, version.AccessorID && `token ${version.AccessorID}`];
    return h('li', { key: version.Index },
      h('div', {},
        h('span', {}, `Index ${count(version.Index)}`),
        h('span', { class: 'soft' }, facts.filter(Boolean).join(' · ')),
        place === 0 ? h('span', { class: 'soft' }, 'current')
          : h('button', { class: 'plain', 'aria-expanded': String(isOpen), onclick: () => { selected = isOpen ? null : version.Index; draw(); } }, 'Compare')),
      isOpen && [
        version.text === null || current.text === null ? h('p', { class: 'soft' }, 'These values cannot be compared as text.') : diff(current.text, version.text),
        h('button', { class: 'main', disabled, title, onclick: () => restore(version) }, 'Restore this version')]);
  }

  const view = () => key !== null && h('section', { class: 'history', 'aria-label': 'History' },
    h('h3', {}, versions?.length === most ? `The last ${most} versions` : 'Versions'),
    versions?.length ? h('ol', {}, versions.map(row)) : h('p', { class: 'soft' }, fault ?? (versions ? 'No versions are retained.' : 'Loading…')));

  return { show, look, view, get isOpen() { return key !== null; } };
}
