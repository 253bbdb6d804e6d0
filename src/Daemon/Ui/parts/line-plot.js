// A minimal time series chart. Only the latest value is shown as a number. Missing samples leave a gap.
import { h, render } from '../core/view.js';

const height = 72;

class LinePlot extends HTMLElement {
  /** [[time, value or null, optional second value], …] */ #points = [];
  /** Cached, because reading the width while drawing would force one layout per chart. */ #width = 0;
  label = '';
  write = String;
  /** The series names, if there are several. */ names = [];

  connectedCallback() {
    this.size = new ResizeObserver(([entry]) => { this.#width = Math.floor(entry.contentRect.width); this.#draw(); });
    this.size.observe(this);
    this.onpointermove = event => this.#draw(event.clientX - this.getBoundingClientRect().left);
    this.onpointerleave = () => this.#draw();
  }

  disconnectedCallback() { this.size.disconnect(); }

  get points() { return this.#points; }
  set points(points) { this.#points = points; queueMicrotask(() => this.#draw()); }

  #draw(pointer) {
    const width = this.#width, points = this.#points;
    if (!width || !points.length) return;
    const end = points.at(-1)[0], start = Math.min(points[0][0], end - 60_000);
    const top = points.reduce((most, point) => Math.max(most, point[1], point[2] ?? 0), Number.MIN_VALUE) * 1.1;
    const x = time => (time - start) / (end - start) * (width - 6) + 3, y = value => height - 1 - value / top * (height - 4);
    const line = at => points.map((point, place) => point[at] === null ? '' : `${(points[place - 1]?.[at] ?? null) === null ? 'M' : 'L'}${Math.round(x(point[0]) * 4) / 4} ${Math.round(y(point[at]) * 4) / 4}`).join('');
    const near = pointer === undefined ? points.at(-1) : points.reduce((best, point) => Math.abs(x(point[0]) - pointer) < Math.abs(x(best[0]) - pointer) ? point : best);
    const values = near.slice(1), write = value => value === null ? '–' : this.write(value);
    const lines = values.map((_, at) => line(at + 1));
    const whole = points.length > 1 && points.every(point => point[1] !== null);
    render(this,
      h('p', { class: 'caption' }, h('span', {}, this.label), values.map((value, at) => h('b', {}, this.names[at] && h('small', {}, this.names[at]), write(value)))),
      h('svg', { width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': `${this.label}: ${values.map(write).join(', ')}` },
        h('path', { class: 'ground', d: `M0 ${height - 0.5}H${width}` }),
        whole && h('path', { class: 'area', d: `${lines[0]}L${x(end)} ${height}L${x(points[0][0])} ${height}Z` }),
        values.map((_, at) => h('path', { class: at ? 'line second' : 'line', d: lines[at] })),
        values.map((value, at) => value !== null && h('circle', { cx: x(near[0]), cy: y(value), r: at ? 2 : 2.5 }))),
      h('p', { class: 'span' }, pointer === undefined ? `last ${Math.round((end - start) / 60_000)} min` : new Date(near[0]).toLocaleTimeString()));
  }
}

customElements.define('line-plot', LinePlot);
