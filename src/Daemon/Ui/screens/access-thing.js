// One token, policy or role: its details, users and permissions. Read-only until the user edits it; never overwrites a concurrent change.
import { h, render } from '../core/view.js';
import { bare, erase, isGone, kinds, save, secretOf, users } from '../core/access.js';
import { call, path } from '../core/api.js';
import { changed } from '../core/changes.js';
import { draftOf, dropDraft, keepDraft } from '../core/drafts.js';
import { bind } from '../core/keys.js';
import { go, link } from '../core/place.js';
import { onPulse } from '../core/pulse.js';
import { authorize, onRights, writing } from '../core/rights.js';
import { turns } from '../core/turns.js';
import { catchUp, watch } from '../core/watch.js';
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
      if (!saved) return changed(`${kind.nameOf(before)} was ${item ? 'changed' : 'deleted'} concurrently: nothing was saved`);
      dropDraft(place, id);
      changed(`${before ? 'Saved' : 'Created'} ${kind.one} ${kind.nameOf(saved)}`, async () => before ? !!await save(dc, kind, form.body(before, before), saved) : erase(dc, kind, saved));
      if (isNew) moveOn(link(dc, 'acls', name, saved[kind.id]), { replace: true });
    } catch (problem) {
      trouble = problem.message;
    } finally {
      busy = false;
      draw();
    }
  }

  /** Navigates, unless the user has already left this screen. */
  const moveOn = (to, how) => signal.aborted || go(to, how);

  async function remove() {
    const seen = item, title = kind.nameOf(seen), held = having?.flat().length;
    const words = name === 'tokens' ? 'Clients that use this token will lose access.' : held ? `${many(held, 'token or role', 'tokens and roles')} ${held === 1 ? 'uses' : 'use'} it and will lose its permissions.` : having ? 'It is not in use.' : 'Tokens and roles that use it will lose its permissions.';
    if (!await confirm({ title: `Delete ${kind.one} ${title} in ${dc}?`, words: `${words} This cannot be undone.`, action: 'Delete' })) return;
    try {
      if (!await erase(dc, kind, seen)) return changed(`${title} was changed concurrently: nothing was deleted`);
      changed(`Deleted ${kind.one} ${title}`);
      moveOn(all, { replace: true });
    } catch (problem) {
      changed(`${title} was not deleted: ${problem.message}`);
    }
  }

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

  async function duplicate() {
    try {
      const twin = bare((await call(`acl/token/${path(id)}/clone`, { method: 'PUT', query: { dc }, body: '{}' })).data);
      changed(`Duplicated ${kind.nameOf(twin)}`, () => erase(dc, kind, twin));
      moveOn(link(dc, 'acls', name, twin.AccessorID));
    } catch (problem) {
      changed(`The token was not duplicated: ${problem.message}`);
    }
  }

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
    isLate() && h('section', { class: 'theirs', role: 'alert' }, h('p', {}, `Another client changed this ${kind.one} while you were editing. Saving would overwrite that change.`), h('button', { type: 'button', onclick: rebase }, 'Keep my changes')),
    isLate() && form.view(dc, item),
    h('div', { key: 'fields', class: 'fields', inert: busy }, form.edit(dc, now, names, set, isNew, begun())),
    trouble && h('p', { class: 'fault', role: 'alert' }, trouble),
    h('footer', {}, h('button', { type: 'button', onclick: leave }, 'Cancel'), h('button', { class: 'main', title: able.title, disabled: able.disabled || busy || isLate() }, isNew ? 'Create' : 'Save')));

  const reader = able => [
    h('div', { key: 'tools', class: 'actions' },
      h('button', { ...able, disabled: able.disabled || !!item.Rules && name === 'tokens', onclick: edit }, 'Edit'),
      name === 'tokens' && [h('button', { ...able, onclick: copy }, 'Copy secret'), h('button', { ...able, onclick: duplicate }, 'Duplicate')],
      h('button', { class: 'plain', ...able, onclick: remove }, 'Delete')),
    h('section', { key: 'view' }, form.view(dc, item)),
    name === 'tokens' && item.Rules && h('section', { key: 'rules' }, h('h2', {}, 'Legacy rules'), h('code-text', { text: item.Rules })),
    rights && h('section', { key: 'rights' }, h('h2', {}, 'Permissions'), isSecretHidden ? h('p', { class: 'soft' }, 'Showing the permissions of another token requires acl:write.') : rights.view()),
    having && h('section', { key: 'having' }, h('h2', {}, 'Used by'), having.flat().length ? having.map((some, at) => some.length > 0 && h('p', {}, `${at ? 'Roles' : 'Tokens'}: `, some.length > 12 ? list(some.map(kinds[at ? 'roles' : 'tokens'].nameOf), 12)
      : some.map((each, place) => [place > 0 && ', ', h('a', { href: link(dc, 'acls', at ? 'roles' : 'tokens', each.ID ?? each.AccessorID) }, kinds[at ? 'roles' : 'tokens'].nameOf(each))]))) : h('p', { class: 'soft' }, 'Not in use.'))];

  bind('e', 'Edit', () => { if (item && !draft() && !writing(dc, 'acl').disabled) edit(); }, signal);
  onPulse(draw, signal);
  onRights(draw, signal);
  if (isNew) return edit();
  draw();
  if (draft()) edit();
  const turn = turns();
  watch(`${kind.at}/${path(id)}`, {
    query: { dc }, signal, isGone,
    async onData(data) {
      item = bare(data);
      fault = null;
      isSecretHidden = data.SecretID === '<hidden>';
      draw();
      if (rights && !isSecretHidden) rights.load(item);
      if (!kind.of) return;
      const counts = turn(), found = await users(dc, kind, id, signal).catch(() => null);
      if (counts()) { having = found; draw(); }
    },
    onFault(now) {
      if (isGone(now)) item = null;
      if (!item) { fault = isGone(now) ? { kind: 'missing', message: id } : now; draw(); }
    },
  });
}
