// A time series chart with a value axis from zero and a time axis. Missing samples leave a gap.
import { h, render } from '../core/view.js';
import { timeOfDay } from '../core/words.js';

const height = 116, margin = { left: 64, right: 4, top: 8, bottom: 22 };

/** Rounds up to an even digit times a power of ten, so that the middle tick is a round number too. */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 4, 6, 8, 10].find(digit => digit * power >= value) * power;
}

class LinePlot extends HTMLElement {
  /** [[time, value or null, optional second value], …] */ #points = [];
  /** Cached, because reading the width while drawing would force one layout per chart. */ #width = 0;
  label = '';
  write = String;
  /** The series names, if there are several. */ names = [];
  /** Ticks are round multiples of this value. */ unit = 1;
  /** The smallest range of the value axis. */ lowestTop = 0;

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
    const top = roundUp(points.reduce((most, point) => Math.max(most, point[1], point[2] ?? 0), this.lowestTop) / this.unit || 1) * this.unit;
    const x = time => margin.left + (time - start) / (end - start) * (width - margin.left - margin.right);
    const y = value => margin.top + (1 - value / top) * (height - margin.top - margin.bottom);
    const line = at => points.map((point, place) => point[at] === null ? '' : `${(points[place - 1]?.[at] ?? null) === null ? 'M' : 'L'}${Math.round(x(point[0]) * 4) / 4} ${Math.round(y(point[at]) * 4) / 4}`).join('');
    const near = pointer === undefined ? points.at(-1) : points.reduce((best, point) => Math.abs(x(point[0]) - pointer) < Math.abs(x(best[0]) - pointer) ? point : best);
    const values = near.slice(1), write = value => value === null ? '–' : this.write(value);
    const tick = time => timeOfDay(time, end - start < 300_000 ? 'medium' : 'short');
    const timeTicks = [[start, 'start'], ...width > 360 ? [[(start + end) / 2, 'middle']] : [], [end, 'end']];
    render(this,
      h('p', { class: 'caption' }, h('span', {}, this.label), pointer !== undefined && h('small', {}, timeOfDay(near[0], 'medium')),
        values.map((value, at) => h('b', { class: at ? 'second' : null }, this.names[at] && h('small', {}, this.names[at]), write(value)))),
      h('svg', { width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': `${this.label}: ${values.map(write).join(', ')}` },
        [0, top / 2, top].map(value => [
          h('path', { class: value ? 'grid' : 'axis', d: `M${margin.left} ${Math.round(y(value)) + 0.5}H${width}` }),
          h('text', { class: 'value-tick', x: margin.left - 8, y: y(value) + 4, 'text-anchor': 'end' }, value ? write(value) : '0')]),
        timeTicks.map(([time, anchor]) => [
          h('path', { class: 'axis', d: `M${Math.round(x(time)) + 0.5} ${y(0)}v4` }),
          h('text', { class: 'time-tick', x: x(time), y: height - 4, 'text-anchor': anchor }, tick(time))]),
        values.map((_, at) => h('path', { class: at ? 'line second' : 'line', d: line(at + 1) })),
        values.map((value, at) => value !== null && h('circle', { cx: x(near[0]), cy: y(value), r: at ? 2 : 2.5 }))));
  }
}

customElements.define('line-plot', LinePlot);
