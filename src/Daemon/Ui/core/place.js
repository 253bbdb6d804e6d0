// Client-side routing. Paths match Consul's and are relative to the UI root: dc1/services/web, dc1/kv/folder/key/edit.
const base = document.baseURI;
// Pin the base as an absolute URL, so that navigation does not change how it resolves.
document.querySelector('base').href = base;

const listeners = new Set();

// Browsers resolve "." and ".." in URLs even when escaped once. A name that looks like the escaped form is escaped one more time.
const escape = name => /^\.\.?$/.test(name) ? name.replaceAll('.', '%2E') : /^(%(25)*2E){1,2}$/i.test(name) ? name.replaceAll('%', '%25') : name;
const unescape = part => /^(%2E){1,2}$/i.test(part) ? part.replaceAll(/%2E/gi, '.') : /^(%(25)*2E){1,2}$/i.test(part) ? part.replaceAll('%25', '%') : part;
const decode = part => { try { return unescape(decodeURIComponent(part)); } catch { return part; } };

/** Builds a URL relative to the UI root, with one path segment per name. */
export const link = (...names) => names.map(name => encodeURIComponent(escape(name))).join('/');
/** Builds the URL of a KV folder or, with a suffix, of a key. */
export const keyLink = (dc, key, end = '') => `${link(dc, 'kv')}/${link(...key.split('/'))}${end}`;

export const here = () => {
  const url = new URL(location.href);
  return { names: url.pathname.slice(new URL(base).pathname.length).split('/').map(decode), query: url.searchParams };
};

// A listener may close the screen of a later listener, which must then be skipped.
const tell = () => [...listeners].forEach(listener => listeners.has(listener) && listener());

export function onMove(listener, signal) {
  listeners.add(listener);
  signal?.addEventListener('abort', () => listeners.delete(listener));
}

export function go(to, { replace = false } = {}) {
  history[replace ? 'replaceState' : 'pushState'](null, '', new URL(to, base));
  tell();
}

/** Stores a filter in the URL without adding a history entry. */
export function note(name, value) {
  const url = new URL(location.href);
  if (value) url.searchParams.set(name, value);
  else url.searchParams.delete(name);
  history.replaceState(null, '', url);
}

addEventListener('popstate', tell);
document.addEventListener('click', event => {
  const anchor = event.target.closest?.('a[href]');
  if (!anchor || event.defaultPrevented || event.button || event.metaKey || event.ctrlKey || event.shiftKey || anchor.target || anchor.download) return;
  if (!anchor.href.startsWith(base)) return;
  event.preventDefault();
  go(anchor.href);
});
