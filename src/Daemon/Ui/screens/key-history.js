// The previous versions of one key: their values, what each write changed, and what restoring one would change.
import { h } from '../core/view.js';
import { writing } from '../core/rights.js';
import { open } from '../core/store.js';
import { turns } from '../core/turns.js';
import { lacksRule, noRule, readHistory, restore } from '../core/versions.js';
import { bytes } from '../core/words.js';
import { hex } from '../parts/text-facts.js';
import { difference, origin } from '../parts/version.js';

const most = 50, excerptLength = 200;
const entryOf = version => version.Deleted ? null : version;

/**
 * @param draw re-renders the screen
 * @param reload reads the key again
 */
export function keyHistory({ dc, signal, draw, reload }) {
  let key = null, versions = null, index = 0, selected = null, fault = null;
  const turn = turns();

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
      reply = await readHistory(dc, { name: asked }, { limit: most }, signal);
    } catch (failure) {
      problem = lacksRule(failure) ? noRule('key') : failure.message;
    }
    if (asked !== key || signal.aborted || !counts()) return;
    fault = problem;
    versions = reply?.data.map(open) ?? null;
    index = reply?.index ?? 0;
    draw();
  }

  async function restoreVersion(version) {
    selected = null;
    draw();
    await restore(dc, { name: key }, version.Index, index);
    await reload();
  }

  function excerpt(version) {
    const facts = [version.Deleted ? 'deleted' : bytes(version.bytes.length), version.text === null && 'binary', version.TTL && `TTL ${version.TTL}`];
    return h('p', { class: 'excerpt' }, version.text && h('code', {}, version.text.slice(0, excerptLength)), h('span', { class: 'soft' }, facts.filter(Boolean).join(' · ')));
  }

  function details(version, place) {
    const earlier = versions[place + 1], { disabled, title } = writing(dc, 'key', key);
    return h('section', { class: 'details' },
      place > 0 && [
        h('h4', {}, version.Deleted ? 'Restoring it deletes the key' : 'Restoring it changes'),
        difference(entryOf(versions[0]), entryOf(version)),
        h('button', { class: 'main', disabled, title, onclick: () => restoreVersion(version) }, 'Restore this version')],
      h('h4', {}, 'This write changed'),
      earlier ? difference(entryOf(earlier), entryOf(version)) : h('p', { class: 'soft' }, 'No earlier version is listed.'),
      place > 0 && version.bytes.length > 0 && [h('h4', {}, 'Value'), h('pre', { class: version.text === null ? 'whole bytes' : 'whole', tabindex: 0 }, version.text ?? hex(version.bytes))]);
  }

  function row(version, place) {
    const isOpen = selected === version.Index;
    return h('li', { key: version.Index },
      h('div', {}, origin(version), place === 0 && h('span', { class: 'soft' }, 'current'),
        h('button', { class: 'plain', 'aria-expanded': String(isOpen), onclick: () => { selected = isOpen ? null : version.Index; draw(); } }, place === 0 ? 'Show change' : 'Compare')),
      excerpt(version),
      isOpen && details(version, place));
  }

  const view = () => key !== null && h('section', { class: 'history', 'aria-label': 'History' },
    h('h3', {}, versions?.length === most ? `The last ${most} versions` : 'Versions'),
    versions?.length ? h('ol', {}, versions.map(row)) : h('p', { class: 'soft' }, fault ?? (versions ? 'No versions are retained.' : 'Loading…')));

  return { show, look, view, get isOpen() { return key !== null; } };
}
