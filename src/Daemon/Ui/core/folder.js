// A KV folder of any size. The first page is watched, and further pages load on scroll. After a change, only the visible rows are
// requested again. HashiCorp Consul servers can only list whole folders.
import { call } from './api.js';
import { keyPath } from './store.js';
import { sleep, watch } from './watch.js';

const part = 1000, ahead = 200;
const separator = '/';

/** Compares in the servers' byte order. Unlike in JavaScript's string order, surrogate pairs sort last. */
export function compare(a, b) {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  if (at >= a.length || at >= b.length) return a.length - b.length;
  const rank = unit => unit >= 0xe000 ? unit - 0x800 : unit >= 0xd800 ? unit + 0x2000 : unit;
  return rank(a.charCodeAt(at)) - rank(b.charCodeAt(at));
}

export class Folder {
  items = null;
  /** The cursor for the next page; null at the end. */ next = null;
  /** Whether the watched first page holds the whole folder, so that all items are current. */ isSinglePage = false;
  #round = 0;
  #asking = false;

  constructor({ dc, prefix, signal, onData, onFault }) {
    Object.assign(this, { dc, prefix, signal, onData, onFault });
    this.#follow();
  }

  get whole() { return this.items !== null && this.next === null; }

  /** Receives the range of visible rows, and loads any that are stale or missing. */
  async seen(from, to) {
    if (this.#asking || !this.items || this.signal.aborted) return;
    const old = this.items.slice(from, to).findIndex(item => item.round !== this.#round);
    const start = old >= 0 ? from + old : this.next !== null && to > this.items.length - ahead ? this.items.length : -1;
    if (start < 0) return;
    this.#asking = true;
    try {
      const after = start === this.items.length ? this.next : this.items[start - 1]?.key;
      const round = this.#round, { data } = await call('internal/ui/keys', { query: { ...this.#query, after }, signal: this.signal });
      this.#take(data, after, round);
      this.onData();
    } catch (fault) {
      if (!this.signal.aborted) this.onFault(fault);
      await sleep(2000, this.signal);
    } finally {
      this.#asking = false;
    }
  }

  get #query() { return { dc: this.dc, stale: '', prefix: this.prefix, separator, limit: part }; }

  #follow() {
    const known = new AbortController(), signal = AbortSignal.any([this.signal, known.signal]);
    watch('internal/ui/keys', {
      query: this.#query, signal,
      onData: data => { this.isSinglePage = data.Next === null; this.#round++; this.#take(data, '', this.#round); this.onData(); },
      onFault: fault => {
        if (fault.kind !== 'missing') return this.onFault(fault);
        known.abort();
        this.#followWhole();
      },
    });
  }

  /** Falls back to the standard KV endpoint, which all servers support. */
  #followWhole() {
    const take = keys => { this.isSinglePage = true; this.items = []; this.next = null; this.#take({ Keys: keys, Next: null }, '', this.#round); this.onData(); };
    watch(keyPath(this.prefix), {
      query: { dc: this.dc, keys: '', separator }, signal: this.signal, onData: take,
      onFault: fault => fault.kind === 'missing' ? take([]) : this.onFault(fault),
    });
  }

  /** Replaces the cached items in a page's key range with that page. */
  #take({ Keys, Next }, after, round) {
    const known = this.items ?? [], items = Keys.filter(key => key !== this.prefix).map(key => ({ key, name: key.slice(this.prefix.length), folder: key.endsWith(separator), round }));
    const start = after ? firstBehind(known, after) : 0, end = Next === null ? known.length : firstBehind(known, Next);
    this.items = [...known.slice(0, start), ...items, ...known.slice(end)];
    if (Next === null) this.next = null;
    else if (end >= known.length) this.next = Next;
  }
}

function firstBehind(items, key) {
  let low = 0, high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (compare(items[middle].key, key) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Searches the keys under a folder. Calls onData({keys, done, hasMore}) as results arrive, with at most `most` keys.
 * @param scope empty for the names in the folder itself, "below" for those in subfolders too, "values" for all names and values
 */
export async function search({ dc, prefix, word, scope, signal, onData, most = part }) {
  const found = [], query = { dc, stale: '', prefix, contains: word, separator: scope ? undefined : separator, in: scope === 'values' ? 'values' : undefined, limit: most + 1 };
  for (let after; !signal.aborted;) {
    const { data, spent } = await call('internal/ui/keys', { query: { ...query, after }, signal });
    // The server also returns a subfolder if only a key in it matches.
    found.push(...data.Keys.map(key => ({ key, name: key.slice(prefix.length), folder: !scope && key.endsWith(separator) })).filter(item => scope || hasWord(item, word)));
    after = data.Next;
    const hasMore = found.length > most, done = hasMore || after === null;
    onData({ keys: found.slice(0, most), done, hasMore });
    if (done) return;
    // Throttle the search so that the server can handle other clients.
    await sleep(40 + spent, signal);
  }
}

export const hasWord = (item, word) => item.name.toLowerCase().includes(word.toLowerCase());
