// <history-chart topic="…"> or <history-chart consumer="…">: up to a week of the figures that the broker has stored. uPlot draws them.
import { parameters, request } from './api.js';
import { el } from './dom.js';
import { isKnown, short, span, time } from './format.js';

const ranges = [[1, '1 h'], [6, '6 h'], [24, '24 h'], [168, '7 d']];
const kinds = { rate: ['Records/s', short], lag: ['Records behind', short], lagSeconds: ['Lag', span] };
const durations = [1, 2, 5, 10, 30, 120, 300, 600, 1800, 7200, 21600, 43200, 2 * 86400, 10 * 86400, 100 * 86400, 1000 * 86400, 10000 * 86400];
const darkMode = matchMedia('(prefers-color-scheme: dark)');
const refreshMs = 30_000;
let hours = 1;

class HistoryChart extends HTMLElement {
  #plots = [];
  #charts = null;
  #timer = 0;
  #area = el('div.charts', null);
  #resizes = new ResizeObserver(() => this.#plots.forEach(plot => plot.setSize(HistoryChart.#sizeIn(plot.root.parentElement))));
  #redraw = () => this.#draw();

  static #sizeIn = figure => ({ width: figure.clientWidth, height: 140 });

  connectedCallback() {
    if (!this.hasChildNodes()) {
      const buttons = ranges.map(([length, text]) => el('button', { type: 'button', 'aria-pressed': String(length === hours), click: event => {
        hours = length;
        buttons.forEach(button => button.setAttribute('aria-pressed', String(button === event.target)));
        this.#load();
      } }, text));
      this.append(el('div.heading', null, el('h2', null, 'History ', el('small', null, 'UTC')), el('div.tools', null, buttons)), this.#area);
      this.#load();
    }
    this.#timer = setInterval(() => document.hidden || this.#load(), refreshMs);
    this.#resizes.observe(this);
    darkMode.addEventListener('change', this.#redraw);
  }

  disconnectedCallback() {
    clearInterval(this.#timer);
    this.#resizes.disconnect();
    darkMode.removeEventListener('change', this.#redraw);
    // An update of the page may only be moving the element.
    queueMicrotask(() => this.isConnected || this.#clear());
  }

  async #load() {
    const wanted = hours;
    try {
      const charts = await request('history?' + parameters({ hours, topic: this.getAttribute('topic'), consumer: this.getAttribute('consumer') }));
      if (wanted !== hours || !this.isConnected) return;
      this.#charts = charts;
      this.#draw();
    } catch (error) {
      this.#clear();
      this.#area.append(el('p.quiet', null, error.message));
    }
  }

  #clear() {
    this.#plots.splice(0).forEach(plot => plot.destroy());
    this.#area.replaceChildren();
  }

  #draw() {
    this.#clear();
    const charts = Object.entries(this.#charts ?? {});
    if (!charts.some(([, chart]) => chart.values.some(isKnown))) {
      this.#area.append(el('p.quiet', null, 'No data for this period yet. By default, the broker records one sample per minute.'));
      return;
    }
    const figures = charts.map(() => el('figure', null));
    this.#area.append(...figures);
    charts.forEach(([kind, chart], i) => this.#plots.push(this.#plot(figures[i], kinds[kind], chart)));
  }

  #plot(figure, [title, format], { startMs, stepMs, values }) {
    const known = values.filter(isKnown);
    const lastMs = startMs + values.findLastIndex(isKnown) * stepMs;
    const isStale = (startMs + values.length * stepMs) - lastMs > Math.max(3 * stepMs, 2 * refreshMs);
    const summary = known.length ? `${isStale ? `at ${time(lastMs, 16)}:` : 'latest'} ${format(known.at(-1))}, highest ${format(Math.max(...known))}` : 'unknown';
    const readout = el('span.quiet', null, summary);
    figure.append(el('figcaption', null, title, ' ', readout));

    // A canvas can't use the variables of the style sheet, so the element passes them on as its own colors.
    const { color, caretColor: line, outlineColor: grid } = getComputedStyle(this.#area);
    const axis = { stroke: color, grid: { stroke: grid, width: 1 }, ticks: { show: false }, font: '11px system-ui' };
    const times = values.map((_, i) => (startMs + i * stepMs) / 1000);
    return new uPlot({
      ...HistoryChart.#sizeIn(figure),
      tzDate: seconds => uPlot.tzDate(new Date(seconds * 1000), 'Etc/UTC'),
      legend: { show: false },
      cursor: { y: false },
      scales: { y: { range: (_, min, max) => [0, Math.max(max ?? 0, 1) * 1.1] } },
      series: [{}, { stroke: line, width: 1.5, fill: line.replace('rgb(', 'rgba(').replace(')', ', 0.12)'), points: { show: known.length < 20, size: 4, fill: line } }],
      axes: [
        { ...axis, size: 24, space: 70, values: (_, ticks) => ticks.map(tick => hours > 24 ? time(tick * 1000, 10).slice(5) : time(tick * 1000, 16).slice(11)),
          ...hours > 24 && { incrs: [86400, 2 * 86400] } },
        { ...axis, size: 56, ...format === span && { incrs: durations }, values: (_, ticks) => ticks.map(tick => format(tick)) },
      ],
      hooks: { setCursor: [({ cursor: { idx } }) => {
        readout.textContent = isKnown(idx) ? `${time(times[idx] * 1000, 16)}: ${isKnown(values[idx]) ? format(values[idx]) : 'unknown'}` : summary;
      }] },
    }, [times, values], figure);
  }
}

customElements.define('history-chart', HistoryChart);
