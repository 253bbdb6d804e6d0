// All nodes of a datacenter.
import { h, render } from '../core/view.js';
import { lookAt } from '../core/cluster.js';
import { watch } from '../core/watch.js';
import { link } from '../core/place.js';
import { onRights } from '../core/rights.js';
import { many } from '../core/words.js';
import { filtered } from '../parts/filter.js';
import { sign, worst } from '../parts/health.js';
import { empty, none, notice } from '../parts/notice.js';
import '../parts/row-list.js';

export function show(host, { dc, signal, before }) {
  let all = null, fault = null, leader;
  const filter = filtered({ title: 'Nodes', one: 'node', hint: 'Name or address', draw, signal });

  function draw() {
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'node:read' }) : notice('loading'));
    const shown = filter.select(all);
    render(host, filter.head(all), shown.length
      ? h('row-list', { class: 'nodes', 'aria-label': 'Nodes', items: shown, keyOf: item => item.Node, link: item => link(dc, 'nodes', item.Node), row, mark: filter.byName ? item => item.state : null, chosen: before, stamp: leader })
      : all.length ? empty('No node matches') : none(dc, 'node', 'No nodes', null));
  }

  const row = item => [
    sign(item.state),
    h('span', { class: 'name' }, item.Node),
    h('span', { class: 'said' }, item.Node === leader && h('b', {}, 'leader')),
    h('span', { class: 'side address' }, item.Address),
    h('span', { class: 'side' }, many(item.ServiceCount, 'instance')),
    checks(item.ChecksCritical + item.ChecksWarning, item.ChecksCritical + item.ChecksWarning + item.ChecksPassing),
  ];

  draw();
  onRights(draw, signal);
  watch('internal/ui/nodes', {
    query: { dc, summary: '' }, signal,
    async onData(data) {
      all = data.map(item => ({ ...sumUp(item), sought: `${item.Node} ${item.Address}`.toLowerCase() }));
      for (const item of all) item.state = worst(item);
      all.sort((a, b) => a.Node.localeCompare(b.Node, 'en', { numeric: true }));
      fault = null;
      draw();
      const now = (await lookAt(dc, signal).catch(() => null))?.servers.find(server => server.leads && !server.led)?.name;
      if (now !== leader && !signal.aborted) { leader = now; draw(); }
    },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
}

const checks = (failing, all) => h('span', { class: failing ? 'side checks failing' : 'side checks' }, failing ? `${failing} of ${many(all, 'check')} failing` : many(all, 'check'));

/** HashiCorp Consul agents return full node details instead of a summary. */
function sumUp(item) {
  if (item.ServiceCount !== undefined) return item;
  const number = state => item.Checks.filter(check => check.Status === state).length;
  return { Node: item.Node, Address: item.Address, ServiceCount: item.Services.length, ChecksPassing: number('passing'), ChecksWarning: number('warning'), ChecksCritical: number('critical') };
}
