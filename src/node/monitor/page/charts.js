// Line charts of the node's history. All share one cursor. Each plot is a slider over time, so that
// a keyboard and a screen reader reach every value that a pointer does.
import {h, hint} from './dom.js';
import {NONE, bytes, duration, nameOf, number} from './format.js';

const HEIGHT = 100;
const LINES_MAX = 6;
const KEY_STEPS = {ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -15, PageUp: 15,
  Home: -Infinity, End: Infinity};

// A chart shows the series whose names begin with its key.
const CHARTS = [
  {key: 'commits', title: 'Commits per second', format: number},
  {key: 'lag_ms', title: 'Lag behind observed components', format: duration},
  {key: 'age_ms', title: 'Age of observed certificates', format: duration},
  {key: 'term', title: 'Term', format: number},
  {key: 'refusals', title: 'Refusals per second', format: number},
  {key: 'bytes', title: 'Traffic per second', format: bytes, ofNode: true},
  {key: 'sync_ns', title: 'Disk sync time', format: (ns) => duration(ns / 1e6), ofNode: true},
  {key: 'behind', title: 'Follower lag in entries', format: number},
];

function linesOf(chart, node, history) {
  const oneObserver = node.components.filter((c) => c.spanned?.length).length === 1; // then its name is left out
  return Object.entries(history.series).flatMap(([name, points]) => {
    const [key, ...ids] = name.split('/');
    if (key !== chart.key || points.every((p) => p === null)) return [];
    const label = chart.ofNode ? ids[0] : ids.slice(oneObserver ? -1 : 0).map((id) => nameOf(node, id)).join(': ');
    return [{label, points, peak: Math.max(...points)}];
  });
}

function roundUp(peak) {
  if (peak === 0) return 1;
  const power = 10 ** Math.floor(Math.log10(peak));
  return power * [2, 4, 6, 8, 10, 20].find((factor) => factor * power > peak);
}

// A gap lifts the pen. "h0" makes a lone point visible as a dot.
function pathOf(points, top) {
  return points.map((value, x) => {
    if (value === null) return '';
    const y = (HEIGHT * (1 - value / top)).toFixed(1);
    return x === 0 || points[x - 1] === null ? `M${x} ${y}h0` : `L${x} ${y}`;
  }).join('');
}

function drawing(lines, top, last, at) {
  return h('svg', {viewBox: `0 0 ${last} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': true},
    h('path', {class: 'grid', d: [0, HEIGHT / 2, HEIGHT].map((y) => `M0 ${y}H${last}`).join('')}),
    h('path', {class: 'cursor', d: at < last ? `M${at} 0V${HEIGHT}` : ''}),
    lines.map((line, i) => h('path', {class: `series-${i}`, d: pathOf(line.points, top)})));
}

function legend(lines, valueOf) {
  return h('ul', {class: 'legend'}, lines.map((line, i) => h('li', {},
    h('svg', {'aria-hidden': true}, h('path', {class: `series-${i}`, d: 'M1 4H19'})),
    h('span', {}, line.label), h('b', {}, valueOf(line)))));
}

function card(chart, all, stepMs, cursor) {
  const highest = [...all].sort((a, b) => b.peak - a.peak).slice(0, LINES_MAX);
  const lines = all.filter((line) => highest.includes(line));
  const top = roundUp(highest[0].peak);
  const last = lines[0].points.length - 1;
  const at = cursor ?? last;
  const when = at === last ? 'now' : `${duration((last - at) * stepMs)} ago`;
  const valueOf = (line) => line.points[at] === null ? NONE : chart.format(line.points[at]);
  // Until the cursor is moved the spoken value is constant, or each update would be read out.
  const spoken = cursor === null ? 'live' : `${when}: ${lines.map((line) => `${line.label} ${valueOf(line)}`).join(', ')}`;
  return h('div', {class: 'card'},
    h('h3', {}, chart.title),
    h('p', {class: 'axis hint'}, h('span', {'aria-hidden': true}, chart.format(top)), `peak ${chart.format(highest[0].peak)}`),
    h('div', {class: 'plot', role: 'slider', tabindex: 0, 'aria-label': chart.title, 'aria-valuemin': 0,
      'aria-valuemax': last, 'aria-valuenow': at, 'aria-valuetext': spoken}, drawing(lines, top, last, at)),
    h('p', {class: 'axis hint'}, h('span', {}, `${duration((last + 1) * stepMs)} ago`), at === last ? when : `cursor: ${when}`),
    legend(lines, valueOf),
    all.length > lines.length && hint(`The highest ${lines.length} of ${all.length}.`));
}

export function charts({node, history}, cursor) {
  const cards = CHARTS.flatMap((chart) => {
    const lines = linesOf(chart, node, history);
    return lines.length > 0 ? [card(chart, lines, history.step_ms, cursor)] : [];
  });
  return cards.length > 0 ? cards : hint('The first samples come a few seconds after the start.');
}

// Calls moved() with the index of the point that the user chose, or with null when they leave.
export function watchCursor(container, moved) {
  const lastOf = (plot) => Number(plot.getAttribute('aria-valuemax'));
  const moveTo = (plot, index) => moved(Math.min(Math.max(Math.round(index), 0), lastOf(plot)));
  const point = (event) => {
    const plot = event.target.closest('.plot');
    if (!plot) return moved(null);
    const box = plot.getBoundingClientRect();
    return moveTo(plot, lastOf(plot) * (event.clientX - box.left) / box.width);
  };
  container.addEventListener('pointermove', point);
  container.addEventListener('click', point);
  container.addEventListener('mouseleave', () => moved(null));
  container.addEventListener('focusout', () => moved(null));
  container.addEventListener('keydown', (event) => {
    if (!(event.key in KEY_STEPS) || event.altKey) return;
    event.preventDefault();
    moveTo(event.target, Number(event.target.getAttribute('aria-valuenow')) + KEY_STEPS[event.key]);
  });
}
