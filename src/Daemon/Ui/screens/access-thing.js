// One token, policy or role: its details, users and permissions. Read-only until the user edits it; never overwrites a concurrent change.
import { h, render } from '../core/view.js';
import { bare, erase, isAsSeen, kinds, mayBeGone, readOne, save, secretOf, users } from '../core/access.js';
import { explainRules, withLines } from '../core/acl-rules.js';
import { call, path } from '../core/api.js';
import { changed, failed, otherWriter } from '../core/changes.js';
import { draftOf, dropDraft, keepDraft } from '../core/drafts.js';
import { bind } from '../core/keys.js';
import { go, link } from '../core/place.js';
import { onPulse } from '../core/pulse.js';
import { authorize, onRights, writing } from '../core/rights.js';
import { turns } from '../core/turns.js';
import { catchUp, poll, watch } from '../core/watch.js';
import { list, many } from '../core/words.js';
import { confirm, openDialog } from '../parts/dialog.js';
import { notice } from '../parts/notice.js';
import { rightsTable } from '../parts/rights-table.js';
import { forms, loadNames } from './access-forms.js';

export function show(host, { dc, signal, kind, name, id }) {
  const isNew = id === 'create', form = forms[name], place = `${dc} ${name}`, all = link(dc, 'acls', name);
  let item = null, fault = null, trouble = '', busy = false, names = { policies: [], roles: [], services: [], nodes: [] }, having = null, isSecretHidden = false;
  const rights = name === 'tokens' && rightsTable({ dc, signal, draw, ask: async questions => authorize(dc, questions, { as: await secretOf(dc, id), signal }) });

  // Drafts are stored as text. A draft's base version is used to detect concurrent changes.
  const draft = () => { const kept = draftOf(place, id); return kept && JSON.parse(kept.text); };
  const begun = () => draftOf(place, id)?.entry.item ?? null;
  const keep = (now, from) => keepDraft(place, id, { text: JSON.stringify(now), entry: { item: from, text: JSON.stringify(from ?? {}) } });
  const isLate = () => !busy && !!item && !!begun() && item.ModifyIndex !== begun().ModifyIndex;
  const set = part => { keep({ ...draft(), ...part }, begun()); draw(); };

  async function edit() {
    if (!draft()) keep(item ?? {}, item);
    draw();
    names = await loadNames(dc, signal);
    if (!signal.aborted) draw();
  }

  function leave() {
    dropDraft(place, id);
    trouble = '';
    if (isNew) go(all);
    else draw();
  }

  async function submit(event) {
    event.preventDefault();
    const now = draft(), before = begun();
    if (!now || busy || isLate() || writing(dc, 'acl').disabled) return;
    busy = true;
    trouble = '';
    draw();
    try {
      const saved = await save(dc, kind, form.body(now, before), before);
      await catchUp();
      if (!saved) return changed(`Nothing was saved. ${await describeConflict(before)}`);
      dropDraft(place, id);
      changed(`${before ? 'Saved' : 'Created'} ${kind.one} ${kind.nameOf(saved)}${saved.warnings ? `. ${withLines(saved.warnings)}` : ''}`,
        async () => before ? !!await save(dc, kind, form.body(before, before), saved) : confirmAndErase(saved, true));
      if (isNew) moveOn(link(dc, 'acls', name, saved[kind.id]), { replace: true });
    } catch (problem) {
      trouble = name === 'policies' ? explainRules(problem.message, now.Rules ?? '') : problem.message;
      if (problem.isUnknown) failed(problem);
      if (problem.isUnknown && isNew) trouble += ` Look for the ${kind.one} in the list before you create it again.`;
    } finally {
      busy = false;
      draw();
    }
  }

  /** Navigates, unless the user has already left this screen. */
  const moveOn = (to, how) => signal.aborted || go(to, how);

  const describeConflict = async seen => `${otherWriter()} ${await readOne(dc, kind, seen[kind.id]) ? 'changed' : 'deleted'} ${kind.nameOf(seen)}.`;

  /** Names who loses access if the object is deleted now. Returns an empty string if it is unused. */
  async function describeLosses(seen) {
    if (!kind.of) return 'Clients that use this token will lose access.';
    const groups = Object.entries(await users(dc, kind, seen.ID)).filter(([, some]) => some.length);
    return groups.length ? `These will lose its permissions: ${groups.map(([each, some]) => `${many(some.length, kinds[each].one)} (${list(some.map(kinds[each].nameOf), 8)})`).join(' and ')}.` : '';
  }

  /** Resolves to false if the object was modified, or to undefined if the user cancels. Asks again if its users change meanwhile. */
  async function confirmAndErase(seen, isUndo) {
    if (!await isAsSeen(dc, kind, seen)) return false;
    for (let confirmed = isUndo ? '' : null, losses; (losses = await describeLosses(seen)) !== confirmed; confirmed = losses) {
      const words = `${losses || `It is not in use in ${dc}.`} This cannot be undone.`;
      if (!await confirm({ title: `Delete ${kind.one} ${kind.nameOf(seen)} in ${dc}?`, words, action: 'Delete' })) return undefined;
    }
    return erase(dc, kind, seen);
  }

  /** Runs an action on the displayed object. Its buttons stay disabled meanwhile. */
  async function act(verb, action) {
    const seen = item;
    busy = true;
    draw();
    await action(seen).catch(problem => failed(problem, `${kind.nameOf(seen)} was not ${verb}`));
    busy = false;
    draw();
  }

  const remove = () => act('deleted', async seen => {
    const isErased = await confirmAndErase(seen, false);
    if (isErased === false) changed(`Nothing was deleted. ${await describeConflict(seen)}`);
    if (!isErased) return;
    changed(`Deleted ${kind.one} ${kind.nameOf(seen)}`);
    moveOn(all, { replace: true });
  });

  /** If the clipboard API is unavailable, shows the secret for manual copying. */
  async function copy() {
    try {
      const secret = await secretOf(dc, id);
      if (navigator.clipboard) {
        await navigator.clipboard.writeText(secret);
        changed('Copied the secret');
      } else {
        await openDialog('Secret', close => [h('h2', {}, 'Secret'), h('input', { readonly: true, value: secret, 'aria-label': 'Secret', onfocus: event => event.target.select() }), h('p', { class: 'soft' }, 'This connection is not encrypted: others on the network could read it.'), h('footer', {}, h('button', { onclick: () => close() }, 'Close'))]);
      }
    } catch (problem) {
      changed(`The secret was not copied: ${problem.message}`);
    }
  }

  const duplicate = () => act('duplicated', async () => {
    const twin = bare((await call(`acl/token/${path(id)}/clone`, { method: 'PUT', query: { dc }, body: '{}' })).data);
    changed(`Duplicated ${kind.nameOf(twin)}`, () => confirmAndErase(twin, true));
    moveOn(link(dc, 'acls', name, twin.AccessorID));
  });

  function rebase() {
    keep(draft(), item);
    draw();
  }

  function draw() {
    const now = draft(), able = writing(dc, 'acl');
    if (!now && !item) return render(host, !fault ? notice('loading') : notice(fault.kind, fault.message, { needs: 'acl:read', title: fault.kind === 'missing' ? `No such ${kind.one}` : undefined, action: h('a', { href: all }, kind.title) }));
    const title = isNew ? `New ${kind.one}` : kind.nameOf(item ?? begun() ?? now);
    render(host, h('div', { class: 'page' },
      h('header', { class: 'thing' }, h('p', { class: 'soft' }, h('a', { href: all }, kind.title)), h('h1', {}, title)),
      now ? editor(now, able) : reader(able)));
  }

  const editor = (now, able) => h('form', { key: 'edit', class: 'fields', onsubmit: submit },
    isLate() && h('section', { class: 'theirs', role: 'alert' }, h('p', {}, `${otherWriter()} changed this ${kind.one} while you were editing. Saving would overwrite that change.`), h('button', { type: 'button', onclick: rebase }, 'Keep my changes')),
    isLate() && form.view(dc, item),
    h('div', { key: 'fields', class: 'fields', inert: busy }, form.edit(dc, now, names, set, isNew, begun())),
    trouble && h('p', { class: 'fault', role: 'alert' }, trouble),
    h('footer', {}, h('button', { type: 'button', onclick: leave }, 'Cancel'), h('button', { class: 'main', title: able.title, disabled: able.disabled || busy || isLate() }, isNew ? 'Create' : 'Save')));

  const reader = able => [
    h('div', { key: 'tools', class: 'actions' },
      h('button', { ...able, disabled: able.disabled || busy || !!item.Rules && name === 'tokens', onclick: edit }, 'Edit'),
      name === 'tokens' && [h('button', { ...able, onclick: copy }, 'Copy secret'), h('button', { ...able, disabled: able.disabled || busy, onclick: duplicate }, 'Duplicate')],
      h('button', { class: 'plain', ...able, disabled: able.disabled || busy, onclick: remove }, 'Delete')),
    h('section', { key: 'view' }, form.view(dc, item)),
    name === 'tokens' && item.Rules && h('section', { key: 'rules' }, h('h2', {}, 'Legacy rules'), h('code-text', { text: item.Rules })),
    rights && h('section', { key: 'rights' }, h('h2', {}, 'Permissions'), isSecretHidden ? h('p', { class: 'soft' }, 'Showing the permissions of another token requires acl:write.') : rights.view()),
    having && h('section', { key: 'having' }, h('h2', {}, 'Used by'), having.tokens.length + having.roles.length ? Object.entries(having).map(userLinks) : h('p', { class: 'soft' }, 'Not in use.'))];

  const userLinks = ([each, some]) => some.length > 0 && h('p', {}, `${kinds[each].title}: `, some.length > 12 ? list(some.map(kinds[each].nameOf), 12)
    : some.map((user, at) => [at > 0 && ', ', h('a', { href: link(dc, 'acls', each, user[kinds[each].id]) }, kinds[each].nameOf(user))]));

  bind('e', 'Edit', () => { if (item && !draft() && !writing(dc, 'acl').disabled) edit(); }, signal);
  onPulse(draw, signal);
  onRights(draw, signal);
  if (isNew) return edit();
  draw();
  if (draft()) edit();
  if (kind.of) poll(async () => { having = await users(dc, kind, id, signal); draw(); }, signal);
  const turn = turns();
  watch(`${kind.at}/${path(id)}`, {
    query: { dc }, signal, isGone: mayBeGone,
    onData(data) {
      turn()();
      item = bare(data);
      fault = null;
      isSecretHidden = data.SecretID === '<hidden>';
      draw();
      if (rights && !isSecretHidden) rights.load(item);
    },
    async onFault(now) {
      const counts = turn(), missing = { kind: 'missing', message: id };
      const problem = mayBeGone(now) ? await readOne(dc, kind, id).then(found => found ? null : missing, error => error) : now;
      if (!counts() || !problem) return;
      if (mayBeGone(now)) item = null;
      if (!item) { fault = problem; draw(); }
    },
  });
}
