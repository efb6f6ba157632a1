// Live plots, drawn by uPlot. Beside the title stand the newest values, or those under the pointer, as text.
import {h, patch} from './dom.js';
import {byteRate, time} from './format.js';

const HEIGHT = 150;
const SECONDS_MIN = 60;
const POINTS_MAX = 450;
const POWERS_OF_TWO = Array.from({length: 53}, (_, exponent) => 2 ** exponent);

const style = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

// Values without neighbours, of which no line would tell.
function alone({data}, line) {
  const values = data[line];
  return [...values.keys()].filter((at) => values[at] != null && values[at - 1] == null && values[at + 1] == null);
}

export class Plot {
  #chart = null;
  #data = [[]];
  #values = h('.values');
  #area = h('.area', {'aria-hidden': 'true'});

  // `names`: one for each line.
  constructor(life, title, names, format) {
    Object.assign(this, {names, format});
    this.element = h('section.card.plot', h('h2', title), this.#values, this.#area);
    const sizes = new ResizeObserver(() => this.#draw());
    sizes.observe(this.#area);
    document.getElementById('plotter').addEventListener('load', () => this.#draw(), {signal: life.signal});
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#chart?.redraw(), {signal: life.signal});
    life.signal.addEventListener('abort', () => {
      sizes.disconnect();
      this.#chart?.destroy();
    });
    this.#tell();
  }

  // Times in ms, then the values of each line; null is a gap.
  set(times, ...lines) {
    this.#data = [times.map((ms) => ms / 1000), ...lines];
    this.#draw();
  }

  // For what only this page keeps: one more point, of now.
  add(...values) {
    this.#data = [Date.now() / 1000, ...values].map((value, index) => [...(this.#data[index] ?? []), value].slice(-POINTS_MAX));
    this.#draw();
  }

  #tell() {
    const pointed = this.#chart?.cursor.idx;
    const at = pointed ?? this.#data[0].length - 1;
    patch(this.#values, this.names.map((name, line) =>
      h(`span.line${line}`, h('strong', this.format(this.#data[line + 1]?.[at])), ' ', name)),
    pointed != null && h('time', time(this.#data[0][at] * 1000)));
  }

  #draw() {
    const width = this.#area.clientWidth;
    if (width && this.#data[0].length && globalThis.uPlot) {
      this.#chart ??= new uPlot(this.#options(width), this.#data, this.#area);
      if (this.#chart.width !== width) this.#chart.setSize({width, height: HEIGHT});
      this.#chart.setData(this.#data);
    }
    this.#tell();
  }

  #options(width) {
    const axis = {stroke: () => style('--quiet'), font: `11px ${style('--sans')}`, ticks: {show: false}};
    const clock = (chart, ticks, index, space, step) => ticks.map((at) => time(at * 1000).slice(-8, step < 60 ? undefined : -3));
    return {
      width, height: HEIGHT, legend: {show: false}, padding: [8, 6, 0, 0],
      cursor: {y: false, drag: {x: false}, sync: {key: 'all'}, points: {show: false}},
      scales: {x: {range: (chart, low, high) => [Math.min(low, this.#data[0].at(-1) - SECONDS_MIN), this.#data[0].at(-1)]},
        y: {range: (chart, low, high) => [0, high > 0 ? high * 1.15 : 1]}},
      axes: [{...axis, grid: {show: false}, size: 24, space: 90, values: clock},
        {...axis, grid: {stroke: () => style('--line'), width: 1}, size: 62, space: 36,
          ...this.format === byteRate && {size: 80, incrs: POWERS_OF_TWO},
          values: (chart, ticks) => ticks.map((tick, index) => index && this.format(tick) === this.format(ticks[index - 1]) ? '' : this.format(tick))}],
      series: [{}, ...this.names.map((name, line) => ({stroke: () => style(`--line${line}`), width: 1.6,
        points: {show: false, filter: alone, size: 5, fill: () => style(`--line${line}`)},
        fill: line === 0 ? () => style('--line0') + '1a' : undefined}))],
      hooks: {setCursor: [() => this.#tell()]},
    };
  }
}
