// All nodes of a datacenter.
import { h, render } from '../core/view.js';
import { hasFailed, loadCluster, productOf } from '../core/cluster.js';
import { poll, watch } from '../core/watch.js';
import { link } from '../core/place.js';
import { onRights } from '../core/rights.js';
import { many } from '../core/words.js';
import { columns } from '../parts/columns.js';
import { filtered } from '../parts/filter.js';
import { sign, worst } from '../parts/health.js';
import { empty, none, notice } from '../parts/notice.js';
import '../parts/row-list.js';

export function show(host, { dc, signal, before }) {
  let all = null, fault = null, cluster = null;
  const filter = filtered({ title: 'Nodes', one: 'node', hint: 'Search by name or address', draw, signal });

  function draw() {
    if (!all) return render(host, fault ? notice(fault.kind, fault.message, { needs: 'node:read' }) : notice('loading'));
    const shown = filter.select(all);
    render(host, filter.head(all), shown.length
      ? [columns('nodes', '', 'Node', 'Address', 'Version', 'Services', 'Checks'),
        h('row-list', { class: 'nodes', 'aria-label': 'Nodes', items: shown, keyOf: item => item.Node, link: item => link(dc, 'nodes', item.Node), row, mark: filter.byName ? item => item.state : null, chosen: before, stamp: cluster })]
      : all.length ? empty('No node matches') : none(dc, 'node', 'No nodes', null));
  }

  /** Nodes whose agent is not responding sort before nodes that only have a critical check. */
  const rankFailedAgents = nodes => nodes.map(item => ({ ...item, healthyShare: cluster?.members.has(item.Node) && hasFailed(cluster.members.get(item.Node)) ? 0 : 1 }));

  function row(item) {
    const member = cluster?.members.get(item.Node), server = cluster?.servers.find(each => each.name === item.Node);
    return [
      sign(item.state),
      h('span', { class: 'titled' }, h('span', { class: 'name' }, item.Node), server && h('span', { class: 'tag' }, server.isLeader ? 'leader' : 'server')),
      h('span', { class: 'cell address' }, item.Address),
      h('span', { class: 'cell', title: member && productOf(member) }, member && productOf(member)),
      h('span', { class: 'cell wide-only' }, many(item.ServiceCount, 'instance')),
      member && hasFailed(member) ? h('span', { class: 'status down' }, 'Not responding') : checks(item.ChecksCritical + item.ChecksWarning, item.ChecksCritical + item.ChecksWarning + item.ChecksPassing),
    ];
  }

  draw();
  onRights(draw, signal);
  const refreshCluster = poll(async () => {
    cluster = await loadCluster(dc, signal);
    all &&= rankFailedAgents(all);
    draw();
  }, signal);
  watch('internal/ui/nodes', {
    query: { dc, summary: '' }, signal,
    onData(data) {
      if (all) refreshCluster();
      all = data.map(item => ({ ...sumUp(item), sought: `${item.Node} ${item.Address}`.toLowerCase() }));
      for (const item of all) item.state = worst(item);
      all = rankFailedAgents(all);
      all.sort((a, b) => a.Node.localeCompare(b.Node, 'en', { numeric: true }));
      fault = null;
      draw();
    },
    onFault(now) { if (!all) { fault = now; draw(); } },
  });
}

const checks = (failing, all) => h('span', { class: failing ? 'cell failing' : 'cell' }, failing ? `${failing} of ${many(all, 'check')} failing` : many(all, 'check'));

/** HashiCorp Consul agents return full node details instead of a summary. */
function sumUp(item) {
  if (item.ServiceCount !== undefined) return item;
  const number = state => item.Checks.filter(check => check.Status === state).length;
  return { Node: item.Node, Address: item.Address, ServiceCount: item.Services.length, ChecksPassing: number('passing'), ChecksWarning: number('warning'), ChecksCritical: number('critical') };
}
