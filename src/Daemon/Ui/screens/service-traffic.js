// Traffic metrics for a service and its upstreams and downstreams, if a metrics provider is configured.
import { h } from '../core/view.js';
import { hasMetrics, provider } from '../core/metrics.js';
import { shown, sleep } from '../core/watch.js';
import { short } from '../core/words.js';
import '../parts/line-plot.js';

const askEvery = 30_000, space = 'default';

/** Provider output is always rendered as plain text. */
const figures = stats => Array.isArray(stats) && stats.length > 0 && h('span', { class: 'figures' },
  stats.map(each => h('span', { title: String(each?.desc ?? '').replace(/<[^>]*>/g, '') }, h('small', {}, String(each?.label)), ' ', String(each?.value))));

/** Returns one chart per series, so that each series has its own scale. */
function plotsOf({ data, labels, unitSuffix }) {
  const inOrder = data.toSorted((one, other) => one.time - other.time), write = value => short(value, String(unitSuffix ?? '').trim());
  return Object.keys(labels ?? data[0] ?? {}).filter(label => label !== 'time' && data.some(point => label in point))
    .map(label => ({ label, write, points: inOrder.map(point => [+point.time, Number.isFinite(point[label]) ? point[label] : null]) }));
}

/** Starts polling once the protocol is known, and polls only while the tab is visible. */
export function traffic({ dc, name, signal, draw }) {
  let protocol, found = null, fault = '';

  async function follow() {
    for (await shown(signal); !signal.aborted; await shown(signal)) {
      try {
        const call = await provider(), own = method => call(method, name, dc, space, protocol, {}), others = async method => (await call(method, name, dc, space, {})).stats;
        found = { plots: plotsOf(await own('serviceRecentSummarySeries')), own: (await own('serviceRecentSummaryStats')).stats, Upstreams: await others('upstreamRecentSummaryStats'), Downstreams: await others('downstreamRecentSummaryStats') };
        fault = '';
      } catch (failure) {
        found = null;
        fault = failure.message;
      }
      if (!signal.aborted) draw();
      await sleep(askEvery, signal);
    }
  }

  return {
    speaks(now) {
      const isFirst = protocol === undefined;
      protocol = now;
      if (isFirst && hasMetrics) follow();
    },
    /** @param side Upstreams or Downstreams */
    of: (side, other) => figures(found?.[side]?.[`${other.Name}.${space}.${other.Datacenter || dc}`]),
    view: () => (found || fault) && h('section', { class: 'traffic' }, h('h2', {}, 'Traffic'), fault
      ? h('p', { class: 'soft' }, `No metrics. ${fault}`)
      : [figures(found.own), found.plots.length ? h('div', { class: 'plots' }, found.plots.map(plot => h('line-plot', plot))) : h('p', { class: 'soft' }, 'No recent data.')]),
  };
}
