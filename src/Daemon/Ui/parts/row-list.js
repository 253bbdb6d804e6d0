// A virtualized list of any length that renders only the visible rows. Rows keep their position by key when the data changes.
// Every row is reachable by keyboard or touch, and the ruler at the side marks failing rows.
import { h, render, reuse } from '../core/view.js';

/** Extra rows rendered above and below the viewport; none during fast scrolling. */
const spare = 6, rest = 120;
// Browsers cannot scroll beyond about 17 million pixels, so longer lists are scaled to this height.
const tallest = 10_000_000;

class RowList extends HTMLElement {
  #items = [];
  #current = -1;
  #frame = 0;
  #resting = 0;
  #drawnAt = 0;
  #next = [];
  #chosen;
  #opened = false;
  #waiting = false;
  /** The row height. Cached, because reading it while rendering rows would force a layout. */ #height = 36;
  /** item → key */ keyOf = item => item;
  /** item → row content */ row = item => String(item);
  /** item → link URL */ link = () => '#';
  /** item → 'warning', 'critical' or nothing, for the ruler */ mark = null;
  /** Called with the index of the first visible row and the index after the last. */ seen = null;
  /** If set, called with the clicked item instead of following its link. */ pick = null;
  /** The keys of the selected rows, in multi-select mode. */ marked = null;

  connectedCallback() {
    this.tabIndex = 0;
    this.setAttribute('role', 'listbox');
    render(this, h('div', { class: 'rows' }), h('canvas', { class: 'ruler', 'aria-hidden': 'true' }));
    [this.body, this.ruler] = this.children;
    this.addEventListener('scroll', () => this.#later(), { passive: true });
    this.addEventListener('keydown', event => this.#press(event));
    this.addEventListener('click', event => {
      const row = event.target.closest?.('.row');
      if (!row || !this.pick || event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      this.#current = row.ariaPosInSet - 1;
      this.pick(this.#items[this.#current]);
    });
    this.ruler.addEventListener('pointerdown', event => { this.scrollTop = event.offsetY / this.ruler.clientHeight * this.scrollHeight - this.clientHeight / 2; });
    this.resize = new ResizeObserver(() => { this.#measure(); this.#rule(); this.#draw(); });
    this.resize.observe(this);
    this.#measure();
  }

  disconnectedCallback() {
    this.resize.disconnect();
  }

  /** The item under the keyboard cursor. */
  get current() { return this.#items[this.#current]; }

  get items() { return this.#next; }
  set items(items) { this.#next = items; this.#soon(); }

  /** The key of the open row, set by the caller. */
  get chosen() { return this.#chosen; }
  set chosen(key) { this.#chosen = key; this.#opened = true; this.#soon(); }

  /** Any other state that rows depend on. Rows are re-rendered when it changes. */
  set stamp(stamp) { this.#soon(); }
  get stamp() { return undefined; }

  /** Properties are set one at a time, and applied together in a microtask. */
  #soon() {
    if (!this.#waiting) queueMicrotask(() => { this.#waiting = false; this.#take(); });
    this.#waiting = true;
  }

  #take() {
    if (!this.body) return;
    const items = this.#next;
    if (items !== this.#items) {
      const height = this.#height, first = Math.floor(this.#top / height);
      const anchor = this.scrollTop > 0 ? this.#items[first] : undefined, current = this.#items[this.#current];
      this.#items = items;
      this.#current = current === undefined ? -1 : this.#placeOf(this.keyOf(current));
      this.#stretch();
      // Keep the top row in place when rows are added or removed above it.
      const now = anchor === undefined ? -1 : this.#placeOf(this.keyOf(anchor));
      if (now >= 0) this.#top += (now - first) * height;
    }
    if (this.#opened) {
      this.#opened = false;
      this.#current = this.#placeOf(this.#chosen);
      this.#reveal();
    }
    this.#rule();
    this.#draw();
  }

  #placeOf(key) { return this.#items.findIndex(item => this.keyOf(item) === key); }

  #reveal() {
    const height = this.#height, row = this.#current * height;
    if (row < 0) return;
    if (row < this.#top) this.#top = row;
    else if (row + height > this.#top + this.clientHeight) this.#top = row + height - this.clientHeight;
  }

  #measure() {
    this.#height = parseFloat(getComputedStyle(this).getPropertyValue('--row')) || 36;
    this.#stretch();
  }

  #stretch() { this.body.style.height = `${Math.min(tallest, this.#items.length * this.#height)}px`; }

  /** The scroll offset within the unscaled list, in pixels. */
  get #top() { return this.scrollTop * this.#ratio(); }
  set #top(top) { this.scrollTop = top / this.#ratio(); }

  #ratio() {
    const whole = this.#items.length * this.#height;
    return whole > tallest ? (whole - this.clientHeight) / (tallest - this.clientHeight) : 1;
  }

  /** Row nodes are recycled only while scrolling. Otherwise a click could hit a row that has just replaced another. */
  #later() {
    this.#frame ||= requestAnimationFrame(() => { this.#frame = 0; this.#draw(true); });
  }

  #draw(moves = false) {
    if (!this.body) return;
    const height = this.#height;
    const scrolled = this.scrollTop, top = scrolled * this.#ratio(), shift = scrolled - top;
    const sight = this.clientHeight, flies = moves && Math.abs(top - this.#drawnAt) > sight / 2, around = flies ? 0 : spare;
    this.#drawnAt = top;
    clearTimeout(this.#resting);
    if (flies) this.#resting = setTimeout(() => this.#draw(true), rest);
    const from = Math.max(0, Math.floor(top / height) - around);
    const to = Math.min(this.#items.length, Math.ceil((top + sight) / height) + around);
    const rows = [];
    for (let place = from; place < to; place++) {
      const item = this.#items[place], key = this.keyOf(item), chosen = place === this.#current;
      rows.push(h('a', {
        key, id: `row-${place}`, class: 'row', role: 'option', tabindex: -1, href: this.link(item),
        'aria-selected': String(this.marked ? this.marked.has(key) : chosen), 'data-current': chosen, 'aria-setsize': this.#items.length, 'aria-posinset': place + 1,
      }, this.row(item, chosen)));
    }
    if (moves) reuse(this.body, rows.map(view => view.props.key));
    render(this.body, rows);
    for (let place = from; place < to; place++) this.body.children[place - from].style.top = `${place * height + shift}px`;
    if (this.#current >= from && this.#current < to) this.setAttribute('aria-activedescendant', `row-${this.#current}`);
    else this.removeAttribute('aria-activedescendant');
    this.seen?.(from, to);
  }

  #press(event) {
    const page = Math.max(1, Math.floor(this.clientHeight / this.#height) - 1);
    const to = { ArrowDown: this.#current + 1, ArrowUp: this.#current - 1, PageDown: this.#current + page, PageUp: this.#current - page, Home: 0, End: this.#items.length - 1 }[event.key];
    if (event.key === 'Enter' && event.target === this) {
      this.body.querySelector('[data-current]')?.click();
    } else if (to !== undefined && this.#items.length) {
      event.preventDefault();
      this.#current = Math.max(0, Math.min(this.#items.length - 1, to));
      this.#reveal();
      this.#draw();
    }
  }

  #rule() {
    if (!this.ruler) return;
    this.ruler.hidden = !this.mark;
    if (!this.mark) return;
    const ratio = devicePixelRatio, width = 6, height = this.clientHeight;
    this.ruler.width = width * ratio;
    this.ruler.height = height * ratio;
    this.ruler.style.height = `${height}px`;
    const pen = this.ruler.getContext('2d'), colours = getComputedStyle(this);
    for (const kind of ['warning', 'critical']) {
      pen.fillStyle = colours.getPropertyValue(`--dot-${kind}`);
      this.#items.forEach((item, place) => {
        if (this.mark(item) === kind) pen.fillRect(0, Math.round(place / this.#items.length * height * ratio), width * ratio, ratio);
      });
    }
  }
}

customElements.define('row-list', RowList);
