// The application shell: navigation, routing, and the connection status.
import { h, render } from './core/view.js';
import { request, settings } from './core/api.js';
import { changes, onChange, takeBack } from './core/changes.js';
import { identity, onIdentity, refreshIdentity } from './core/identity.js';
import { bind, bound } from './core/keys.js';
import { join, onSession } from './core/session.js';
import { go, here, link, onMove } from './core/place.js';
import { onPulse, pulse, startBeating } from './core/pulse.js';
import { recall, wear } from './core/taste.js';
import { poll } from './core/watch.js';
import { clock } from './core/words.js';
import { openDialog } from './parts/dialog.js';
import { notice } from './parts/notice.js';
import { signInLink } from './parts/sign-in-form.js';

const undoTime = 20_000;
/** [URL segment, title, shortcut key] */
const places = [['overview', 'Overview', 'o'], ['services', 'Services', 's'], ['nodes', 'Nodes', 'n'], ['kv', 'Keys', 'k'], ['intentions', 'Intentions', 'i'], ...settings.acl ? [['acls', 'ACLs', 'a']] : []];
const screens = {
  overview: () => import('./screens/overview.js'), services: () => import('./screens/services.js'), service: () => import('./screens/service.js'), instance: () => import('./screens/instance.js'),
  nodes: () => import('./screens/nodes.js'), node: () => import('./screens/node.js'), kv: () => import('./screens/keys.js'), intentions: () => import('./screens/intentions.js'), access: () => import('./screens/access.js'), setting: () => import('./screens/settings.js'),
  'sign-in': () => import('./screens/sign-in.js'),
};
/** [the wording without a known start, the wording before "since"] */
const outages = { offline: ['The agent is not responding', 'The agent has not responded'], leaderless: ['The cluster has no leader', 'The cluster has had no leader'] };

let leaving = new AbortController(), open = '', last = [], datacenters = [], returnTo = screenOf(here().names) === 'sign-in' ? './' : location.href;

wear(recall('theme'));
render(document.body,
  h('a', { class: 'skip', href: '#main', onclick: event => { event.preventDefault(); main.focus(); } }, 'Skip to content'),
  h('nav', { class: 'frame', 'aria-label': 'Main' }),
  h('div', { class: 'column' }, h('p', { class: 'old', role: 'status' }), h('main', { id: 'main', tabindex: -1 })),
  h('div', { class: 'done-place', role: 'status' }));
const [, nav, column, done] = document.body.children, [old] = column.children;
let main = column.lastChild;

/** Returns the screen for a URL's path segments. */
function screenOf([dc, area = '', name, part, node, id]) {
  if (dc === 'setting') return area === 'sign-in' ? area : 'setting';
  if (!area) return 'overview';
  if (area === 'services') return !name ? 'services' : part === 'instances' && node && id !== undefined ? 'instance' : 'service';
  if (area === 'nodes') return name ? 'node' : 'nodes';
  if (area === 'acls') return 'access';
  return ['kv', 'intentions', 'overview'].includes(area) ? area : '';
}

function datacenter() {
  const { names: [first], query } = here();
  return (first === 'setting' ? query.get('dc') : first) || settings.datacenter;
}

const settingsLink = () => datacenter() === settings.datacenter ? 'setting' : `setting?dc=${encodeURIComponent(datacenter())}`;
const mark = () => h('svg', { viewBox: '0 0 12 12', 'aria-hidden': 'true' }, [[3, 3], [9, 3], [3, 9], [9, 9]].map(([cx, cy]) => h('circle', { cx, cy, r: 1.9 })));

function frame() {
  const dc = datacenter(), names = here().names, area = names[0] === 'setting' ? 'setting' : names[1] || 'overview';
  document.title = [names[2] && area !== 'kv' && area !== 'intentions' ? names[2] : names.filter(name => name && name !== 'edit').at(-1), places.find(([name]) => name === area)?.[1], dc, 'Consul.Fast'].filter((title, at, all) => title && all.indexOf(title) === at).join(' · ');
  render(nav,
    h('div', { class: 'brand' }, h('a', { href: link(dc, 'overview'), 'aria-label': `Consul.Fast: overview of ${dc}` }, mark(), h('span', {}, 'Consul.Fast')), h('small', { title: settings.version }, `Version ${settings.version.replace(/-dev\..*/, '-dev')}`)),
    h('div', { class: 'dc' }, h('small', {}, 'Datacenter'),
      datacenters.length < 2 ? dc : h('select', { 'aria-label': 'Datacenter', value: dc, onchange: event => go(link(event.target.value, area === 'setting' ? 'overview' : area)) }, datacenters.map(name => h('option', { value: name }, name)))),
    h('div', { class: 'items' },
      places.map(([name, title]) => h('a', { class: 'item', href: link(dc, name), 'aria-current': name === area ? 'page' : null }, title)),
      h('a', { class: 'item last', href: settingsLink(), 'aria-current': area === 'setting' ? 'page' : null }, 'Settings')),
    account(),
    h('p', { class: pulse.state || pulse.refusal ? 'live lost' : 'live' }, { offline: 'Reconnecting', leaderless: 'No leader' }[pulse.state] ?? (pulse.refusal ? 'Out of date' : 'Live')));
  render(old, !pulse.state ? pulse.refusal && refusal(pulse.refusal) : area !== 'overview' && `${outage()}: what you see may be out of date, and writes are unavailable.`);
}

const outage = () => pulse.since ? `${outages[pulse.state][1]} since ${clock(pulse.since, 'medium')}` : outages[pulse.state][0];

function account() {
  if (identity.state === 'anonymous' && !settings.acl) return null;
  const [label, name, href] = {
    anonymous: () => ['Not signed in', 'Sign in', signInLink], invalid: () => ['Token expired or deleted', 'Sign in', signInLink],
    valid: () => ['Signed in as', identity.name, settingsLink()], unknown: () => ['Signed in with', 'a token', settingsLink()],
  }[identity.state]();
  return h('p', { class: 'account' }, h('small', {}, label), ' ', h('a', { href, title: name }, name));
}

const refusal = ({ kind, message }) => kind === 'denied'
  ? ['Your token can no longer read this: what you see may be out of date. ', h('a', { href: signInLink }, 'Sign in with another token')]
  : `What you see may be out of date: ${message}`;

async function show() {
  const { names } = here(), screen = screenOf(names);
  if (screen !== 'sign-in') returnTo = location.href;
  // Each screen handles navigation within itself.
  const now = JSON.stringify([datacenter(), screen, here().query.get('peer'), ...{ service: [names[2]], node: [names[2]], instance: [names[2], names[4], names[5]], access: names.slice(2), '': names }[screen] ?? []]);
  if (open === now) return frame();
  const dc = datacenter(), before = last[1] === names[1] && last[0] === dc ? last.slice(2).findLast(name => name && name !== 'instances') : undefined;
  open = now;
  last = [dc, ...names.slice(1)];
  leaving.abort();
  leaving = new AbortController();
  const { signal } = leaving;
  // Each screen gets its own element, so anything it renders after the user has left it stays invisible.
  main.replaceWith(main = main.cloneNode());
  main.className = screen && `${screen}-screen`;
  frame();
  if (!screen) return render(main, h('header', { class: 'head' }, h('h1', {}, 'Not found')), notice('missing', here().names.join('/'), { title: 'There is no such page', help: 'This version of the web UI does not have this page.', action: h('a', { href: link(dc, 'overview') }, 'Overview') }));
  try {
    const module = await screens[screen]();
    if (!signal.aborted) await module.show(main, { dc, signal, names, before, returnTo });
  } catch (fault) {
    if (signal.aborted) return;
    reportError(fault);
    render(main, notice('refused', '', { title: 'This page failed to open', help: "Reload it. If it fails again, report a bug with the error in the browser's console.", action: h('button', { onclick: () => location.reload() }, 'Reload') }));
  }
}

/** Shows the latest change for as long as the user is likely to undo it. */
function report() {
  const change = changes[0], age = Date.now() - (change?.time ?? 0), words = { back: 'Undone', late: 'Changed by another client: not undone', going: 'Undoing' };
  render(done, change && age < undoTime && h('div', { class: 'done' }, change.fault ?? words[change.state] ?? change.words, change.undo && change.state === 'done' && h('button', { onclick: () => takeBack(change) }, 'Undo')));
  if (change && age < undoTime) setTimeout(report, undoTime - age + 10);
}

const help = () => openDialog('Shortcuts', close => [h('h2', {}, 'Shortcuts'), h('dl', { class: 'keys-list' }, bound().map(([key, words]) => h('div', {}, h('dt', {}, key.split(' ').map(each => h('kbd', {}, each))), h('dd', {}, words)))), h('footer', {}, h('button', { onclick: () => close() }, 'Close'))]);

for (const [name, title, key] of places) bind(`g ${key}`, `Go to ${title}`, () => go(link(datacenter(), name)));
bind('/', 'Search', () => document.querySelector('[data-find]')?.focus());
bind('Ctrl+k', 'Go to a service, node or key', async () => { if (!document.querySelector('dialog[open]')) (await import('./screens/finder.js')).find(datacenter()); });
bind('?', 'Show shortcuts', help);

onMove(show);
onChange(report);
onPulse(frame);
onIdentity(frame);
startBeating(datacenter);
onSession(() => { open = ''; show(); });
if (settings.acl) await join();
else join();
show();
// The frame stays for the life of the tab. Without the list, it names only the current datacenter.
poll(async () => {
  const [reply] = await Promise.all([request('catalog/datacenters').catch(() => null), refreshIdentity()]);
  datacenters = reply?.data ?? datacenters;
  frame();
}, new AbortController().signal);
