// One intention: its details and its edit form.
import { h } from '../core/view.js';
import { call } from '../core/api.js';
import { changed, failed, otherWriter } from '../core/changes.js';
import { draftOf, dropDraft, keepDraft } from '../core/drafts.js';
import { change } from '../core/intention-store.js';
import { deciding, intentionLink, isOf, isSame } from '../core/intentions.js';
import { go, link } from '../core/place.js';
import { writing } from '../core/rights.js';
import { catchUp, sleep } from '../core/watch.js';
import { facts } from '../parts/checks.js';
import { notice } from '../parts/notice.js';
import { actionOf, badge, requests, sentence, words } from '../parts/rule.js';

const example = '[\n  { "Action": "allow", "HTTP": { "PathPrefix": "/public", "Methods": ["GET"] } }\n]';

/** @param all returns the current intentions, or null until they are loaded */
export function intention({ dc, signal, draw, all }) {
  let names = null, creating = false, draft = null, verdict = '', services = null, asking = new AbortController(), busy = false;

  const place = `${dc} intentions`, draftName = () => JSON.stringify([creating, names]);
  const now = () => all()?.find(each => isOf(each, names)) ?? null;
  const begin = (from, one) => ({ ...from, seen: one, action: one?.Permissions?.length ? 'some' : one?.Action ?? from.action, description: one?.Description ?? '', rules: one?.Permissions ? JSON.stringify(one.Permissions, null, 2) : example });

  function show(wanted, isNew) {
    if (JSON.stringify([isNew, wanted]) === draftName()) return;
    names = wanted;
    creating = isNew;
    const kept = draftOf(place, draftName());
    draft = kept ? JSON.parse(kept.text) : isNew ? begin(wanted, null) : null;
    verdict = '';
    asking.abort();
    if (!isNew) return;
    ask();
    if (!services) call('catalog/services', { query: { dc }, signal }).then(reply => { services = Object.keys(reply.data); draw(); }, () => { services = []; });
  }

  /** Shows whether the connection is allowed without the new intention. */
  async function ask() {
    asking.abort();
    asking = new AbortController();
    const mine = AbortSignal.any([signal, asking.signal]), { source, destination } = draft;
    if (!all() || !source || !destination || source === '*' || destination === '*') return;
    await sleep(200, mine);
    if (mine.aborted) return;
    const reply = await call('connect/intentions/check', { query: { dc, source, destination }, signal: mine }).catch(() => null);
    if (mine.aborted) return;
    // The check knows only connections, and reports an intention with HTTP permissions as a denial.
    const { Permissions } = deciding(all(), { source, destination }) ?? {};
    verdict = reply ? `Currently ${words({ SourceName: source, DestinationName: destination, Action: reply.data.Allowed ? 'allow' : 'deny', Permissions })}.` : '';
    draw();
  }

  function set(values) {
    draft = { ...draft, ...values };
    keepDraft(place, draftName(), { text: JSON.stringify(draft), entry: { text: JSON.stringify(begin(names, draft.seen)) } });
    if (creating && (values.source ?? values.destination) !== undefined) {
      verdict = '';
      ask();
    }
    draw();
  }

  function cancel() {
    dropDraft(place, draftName());
    draft = null;
    if (creating) go(link(dc, 'intentions'));
    else draw();
  }

  /** Converts the draft to the API format. Returns null unless its permissions are a non-empty JSON array. */
  function wanted() {
    const { source, destination, action, description, rules } = draft;
    const one = { SourceName: source, DestinationName: destination, Description: description };
    if (action !== 'some') return { ...one, Action: action };
    try {
      const Permissions = JSON.parse(rules);
      return Array.isArray(Permissions) && Permissions.length ? { ...one, Permissions } : null;
    } catch {
      return null;
    }
  }

  function save(event) {
    event.preventDefault();
    const { source, destination, seen } = draft, one = wanted();
    run({ source, destination }, seen, one, `Saved: ${words(one)}`, intentionLink(dc, source, destination));
  }

  const remove = () => run(names, now(), null, `Removed: ${words(now())}`, link(dc, 'intentions'));

  /** @param next the URL to open afterwards, unless the user has navigated away */
  async function run(which, seen, one, done, next) {
    const from = draftName();
    busy = true;
    draw();
    try {
      const undo = await change(dc, which, seen, one);
      await catchUp();
      if (!undo) return changed(seen ? `${otherWriter()} changed this intention concurrently: nothing was saved` : 'An intention for these services already exists');
      dropDraft(place, from);
      changed(done, undo);
      if (signal.aborted || draftName() !== from) return;
      draft = null;
      go(next, { replace: true });
    } catch (problem) {
      failed(problem, 'Nothing was changed');
    } finally {
      busy = false;
      draw();
    }
  }

  const able = destination => busy ? { disabled: true } : writing(dc, 'intention', destination);

  function view() {
    if (draft) return form();
    const one = now();
    if (!one) return h('section', { key: 'none', class: 'value' }, back(), notice('missing', `${names.source} → ${names.destination}`, { title: 'No such intention', action: h('a', { href: link(dc, 'intentions') }, 'All intentions') }));
    const others = one.Meta?.['external-source'];
    return h('section', { key: 'one', class: 'value' },
      h('header', {}, back(), h('h2', {}, sentence(one)),
        !one.SourcePeer && [h('button', { ...able(one.DestinationName), onclick: edit }, 'Edit'), h('button', { class: 'plain', ...able(one.DestinationName), onclick: remove }, 'Delete')]),
      h('p', {}, badge(actionOf(one))),
      one.SourcePeer && h('p', {}, `To change a peer's access, edit the service-intentions config entry "${one.DestinationName}" with `, h('code', {}, 'consul-fast config write'), '.'),
      others && h('p', {}, `This intention is managed by ${others}, which may overwrite your changes.`),
      one.Permissions?.length > 0 && [h('p', { class: 'soft' }, 'The first matching permission applies. Requests that match none follow the default ACL policy.'),
        h('ol', { class: 'ways' }, one.Permissions.map(each => h('li', {}, badge(each.Action), ` ${requests(each.HTTP)}`)))],
      facts([['Description', one.Description], ['Source', service(one.SourceName, one.SourcePeer)], ['Source peer', one.SourcePeer], ['Destination', service(one.DestinationName)], ['Precedence', one.Precedence && `${one.Precedence} of 9: exact names take precedence`], ['ID', one.ID],
        ...Object.entries(one.Meta ?? {})]));
  }

  const service = (name, peer) => name === '*' ? `all ${peer ? "of the peer's" : 'local'} services that no other intention names` : peer ? name : h('a', { href: link(dc, 'services', name) }, name);
  const back = () => h('a', { class: 'back', href: link(dc, 'intentions') }, 'Back');

  /** Limits the suggestions per field, to avoid re-rendering thousands of names on every keystroke. */
  const offered = () => [...new Set([draft.source, draft.destination].flatMap(typed => (services ?? []).filter(name => name.includes(typed)).slice(0, 50)))];

  function form() {
    const one = wanted(), may = able(draft.destination), theirs = creating ? null : now(), late = !creating && !busy && !isSame(theirs, draft.seen);
    const side = (name, title) => h('input', { name, 'aria-label': title, value: draft[name], required: true, placeholder: `${title}, * for all`, list: 'service-names', autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', readonly: !creating, oninput: event => set({ [name]: event.target.value.trim() }) });
    return h('form', { key: 'form', class: 'value', inert: busy, onsubmit: save },
      h('header', {}, back(), h('h2', {}, !draft.seen ? 'New intention' : ['Change: ', sentence(draft.seen)])),
      late && h('section', { class: 'theirs' }, h('p', {}, `${otherWriter()} changed this intention while you were editing: `, theirs ? sentence(theirs) : 'it was deleted', '.'), h('button', { type: 'button', onclick: () => set({ seen: theirs }) }, 'Keep my changes')),
      h('div', { class: 'saying' }, side('source', 'Source'),
        h('select', { 'aria-label': 'Action', value: draft.action, onchange: event => set({ action: event.target.value }) }, h('option', { value: 'allow' }, 'may call'), h('option', { value: 'deny' }, 'may not call'), h('option', { value: 'some' }, 'may send some requests to')),
        side('destination', 'Destination')),
      creating && h('datalist', { id: 'service-names' }, offered().map(name => h('option', { value: name }))),
      verdict && h('p', { class: 'soft' }, verdict, all().some(each => isOf(each, draft)) && [' ', h('a', { href: intentionLink(dc, draft.source, draft.destination) }, 'Open the existing intention')]),
      draft.action === 'some' && h('label', {}, h('span', { class: 'soft' }, 'Permissions as JSON; the first match applies. The destination must use HTTP.'), h('textarea', { name: 'rules', value: draft.rules, spellcheck: 'false', oninput: event => set({ rules: event.target.value }) })),
      !one && h('p', { class: 'fault' }, 'Permissions must be a non-empty JSON array.'),
      h('label', {}, h('span', { class: 'soft' }, 'Description'), h('input', { name: 'description', value: draft.description, maxlength: 512, oninput: event => set({ description: event.target.value }) })),
      h('footer', {}, h('button', { type: 'button', class: 'plain', onclick: cancel }, 'Cancel'),
        h('button', { class: 'main', title: may.title, disabled: may.disabled || !one || late || isSame(one, draft.seen) }, 'Save')));
  }

  function edit() {
    if (!names || names.peer || draft || !now() || able(names.destination).disabled) return;
    draft = begin(names, now());
    draw();
  }

  return { show, view, edit, refresh: () => creating && draft && ask(), get isOpen() { return !!names; }, get names() { return creating ? null : names; } };
}
