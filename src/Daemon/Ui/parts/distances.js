// Round-trip times to the other nodes, drawn as dots on one axis.
import { h } from '../core/view.js';
import { go } from '../core/place.js';
import { many, time } from '../core/words.js';

const most = 1500;

/** Returns the distance between two Vivaldi coordinates, in milliseconds. */
function between(a, b) {
  const flat = Math.hypot(...a.Vec.map((value, at) => value - b.Vec[at])) + a.Height + b.Height, adjusted = flat + a.Adjustment + b.Adjustment;
  return 1000 * (adjusted > 0 ? adjusted : flat);
}

export function distances(name, coordinates, linkOf) {
  const own = coordinates.find(each => each.Node === name)?.Coord;
  const far = own ? coordinates.filter(each => each.Node !== name).map(each => [between(own, each.Coord), each.Node]).sort((a, b) => a[0] - b[0]) : [];
  if (!far.length) return h('p', { class: 'soft' }, own ? 'There is no other node to measure.' : 'Not measured yet.');
  const longest = far.at(-1)[0] || 1, step = Math.ceil(far.length / most);
  return [
    h('p', {}, `Minimum ${time(far[0][0])} to ${far[0][1]}, median ${time(far[far.length >> 1][0])}, maximum ${time(longest)} to ${far.at(-1)[1]}.`),
    h('svg', { class: 'distances', viewBox: '0 0 1000 40', role: 'img', 'aria-label': `Round-trip times to ${many(far.length, 'node')}` },
      h('path', { d: 'M0 39.5H1000' }),
      far.filter((_, at) => at % step === 0).map(([ms, node]) => h('circle', { key: node, cx: 6 + ms / longest * 988, cy: 24, r: 5, onclick: () => go(linkOf(node)) }, h('title', {}, `${node}: ${time(ms)}`))))];
}
