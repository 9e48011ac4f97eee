// The state of the explorer, and its form in the address: #t=2.39-2.41&anomaly=1&op=94&q=key:k2
"use strict";

/** The shortest window, in microseconds. */
const WINDOW_MIN = 10;

/** The least time that a window shows on each side of the events that it was fitted around, in microseconds. */
const CONTEXT_MIN = 2500;

const state = {
  from: 0,
  to: 1,
  cursor: 0,
  /** The selected event, or -1. */
  selected: -1,
  /** The number of the marked anomaly, from 1; 0 for none. */
  anomaly: 0,
  /** @type {number[]} its events */
  marked: [],
  query: "",
  /** 1 for each event that matches the query. */
  matches: new Uint8Array(0),
};

/**
 * Sets the window, as far as it lies within the run and a small margin.
 * @param {number} from
 * @param {number} to
 */
function setWindow(from, to) {
  const whole = Math.max(run.end, WINDOW_MIN), margin = whole * 0.02;
  const width = Math.min(Math.max(to - from, WINDOW_MIN), whole + 2 * margin);
  state.from = Math.min(Math.max((from + to - width) / 2, -margin), whole + margin - width);
  state.to = state.from + width;
}

/**
 * @param {number} factor below 1 to zoom in
 * @param {number} fixed the time that keeps its place
 */
function zoom(factor, fixed) {
  const f = Math.max(factor, WINDOW_MIN / (state.to - state.from));
  setWindow(fixed + (state.from - fixed) * f, fixed + (state.to - fixed) * f);
}

/** @param {number} micros */
function pan(micros) {
  setWindow(state.from + micros, state.to + micros);
}

/**
 * Fits the window around events.
 * @param {number[]} all
 */
function showEvents(all) {
  const from = all.reduce((least, i) => Math.min(least, events.time[i]), Infinity);
  const to = all.reduce((most, i) => Math.max(most, events.time[i] + (events.kind[i] === OPEN ? 0 : events.took[i])), 0);
  const margin = Math.max((to - from) * 0.25, to > from ? Math.min(CONTEXT_MIN, run.end / 200) : run.end / 200);
  if (all.length > 0) setWindow(from - margin, to + margin);
}

/**
 * Selects an event, and brings its beginning into the window.
 * @param {number} i -1 selects none
 */
function select(i) {
  state.selected = i;
  if (i < 0) return;
  state.cursor = events.time[i];
  if (events.time[i] + events.took[i] < state.from || state.cursor > state.to) pan(state.cursor - (state.from + state.to) / 2);
}

/**
 * @param {number} i an event
 * @returns {number} the op that names it: its last one, unless the marked anomaly names it by its invocation
 */
function opOf(i) {
  const isCited = state.anomaly > 0 && run.anomalies[state.anomaly - 1].ops.includes(events.op[i]);
  return isCited ? events.op[i] : events.end[i];
}

/** @param {string} query */
function setQuery(query) {
  if (query !== state.query || state.matches.length !== events.count) state.matches = search(query);
  state.query = query;
}

/** @returns {string} the state as the fragment of an address */
function addressOfState() {
  const seconds = (/** @type {number} */ time) => String(Number(((time + run.origin) / 1e6).toFixed(7)));
  const parts = [`t=${seconds(state.from)}-${seconds(state.to)}`], i = state.selected;
  if (state.anomaly) parts.push("anomaly=" + state.anomaly);
  if (i < 0) parts.push("at=" + seconds(state.cursor));
  else parts.push(events.op[i] < 0 ? "line=" + i : "op=" + opOf(i));
  if (state.query) parts.push("q=" + encodeURIComponent(state.query).replace(/%3A/g, ":").replace(/%20/g, "+"));
  return "#" + parts.join("&");
}

/**
 * Takes the state from the fragment of an address. Without a window, it shows the anomaly, or else the op.
 * @param {string} fragment
 */
function setStateFrom(fragment) {
  const fields = new URLSearchParams(fragment.slice(1));
  const number = (/** @type {string} */ name) => (fields.get(name) ? Number(fields.get(name)) : NaN);
  setQuery(fields.get("q") || "");
  const anomaly = run.anomalies[number("anomaly") - 1];
  state.anomaly = anomaly ? number("anomaly") : 0;
  state.marked = anomaly ? anomaly.ops.map(eventOf).filter(i => i >= 0) : [];
  let selected = number("line") < events.count ? Math.floor(number("line")) : eventOf(number("op"));

  const [, from, to] = /^(-?[0-9.]+(?:e-?\d+)?)-(-?[0-9.]+(?:e-?\d+)?)$/.exec(fields.get("t") || "") || [];
  const hasWindow = Number(from) < Number(to);
  setWindow(-run.end, 2 * run.end);
  if (hasWindow) setWindow(Number(from) * 1e6 - run.origin, Number(to) * 1e6 - run.origin);
  else showEvents(selected < 0 ? state.marked : [...state.marked, selected]);
  if (selected < 0 && !hasWindow) selected = state.marked.reduce((last, i) => (last < 0 || events.end[i] > events.end[last] ? i : last), -1);

  state.selected = Math.max(selected, -1);
  const cursor = selected < 0 ? number("at") * 1e6 - run.origin : events.time[selected];
  state.cursor = Number.isFinite(cursor) ? cursor : Math.max(state.from, 0);
}
