// The canvas: lanes of faults, nodes, logs, clients, latency and rate, on one time axis.
"use strict";

const canvas = /** @type {HTMLCanvasElement} */ (byId("canvas"));
const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));

/** The width of the lanes' names, and the gap between lanes, in pixels. */
const NAMES = 104, GAP = 8;

/** @type {Record<string, Lane>} */
const lanes = {};

/** The width of the canvas in CSS pixels. */
let canvasWidth = 0;

/** @type {[number, number] | null} see findRecovery */
let recovery = null;

/** @type {{ x: number, y: number, width: number, height: number }[]} the boxes of the labels that are drawn so far */
let taken = [];

/**
 * @param {string} name of a variable of the style sheet
 * @returns {string}
 */
function colour(name) {
  return getComputedStyle(canvas).getPropertyValue("--" + name);
}

/**
 * @param {number} time
 * @returns {number}
 */
function xOf(time) {
  return NAMES + ((time - state.from) / (state.to - state.from)) * (canvasWidth - NAMES);
}

/**
 * @param {number} x
 * @returns {number}
 */
function timeOf(x) {
  return state.from + ((x - NAMES) / (canvasWidth - NAMES)) * (state.to - state.from);
}

/** Places the lanes, and sizes the canvas for them. */
function layOut() {
  const clamp = (/** @type {number} */ total, /** @type {number} */ rows, /** @type {number} */ most) => Math.max(1, Math.min(most, Math.floor(total / rows)));
  const has = (/** @type {number} */ kind) => Number(events.kind.includes(kind));
  /** @type {[string, number, number][]} */
  const all = [
    ["axis", 1, 24], ["faults", run.kinds.length, 14], ["nodes", run.nodes.length, clamp(240, run.nodes.length, 20)],
    ["records", has(RECORD), 14], ["logs", has(LOG), 14], ["clients", run.clients.length, clamp(220, run.clients.length, 18)],
    ["latency", Number(run.timed), 84], ["rate", Number(run.timed), 52],
  ];
  let top = 0;
  for (const [name, rows, row] of all) {
    lanes[name] = { name, top, row, height: rows * row };
    top += rows ? rows * row + GAP : 0;
  }
  canvasWidth = Math.max(canvas.clientWidth, NAMES + 50);
  canvas.style.height = top + "px";
  canvas.width = canvasWidth * devicePixelRatio;
  canvas.height = top * devicePixelRatio;
}

/**
 * Takes a box for a label, unless it overlaps that of an earlier label.
 * @param {number} x
 * @param {number} y
 * @param {number} width
 * @param {number} height
 * @returns {boolean} whether the box was free
 */
function take(x, y, width, height) {
  const isFree = !taken.some(box => box.y < y + height && y < box.y + box.height && box.x < x + width && x < box.x + box.width);
  if (isFree) taken.push({ x, y, width, height });
  return isFree;
}

/**
 * Fills a period of a row. It is at least a pixel wide.
 * @param {number} from
 * @param {number} to
 * @param {number} y
 * @param {number} height
 * @param {string} [label] written if the period has room, and no other label is there
 * @param {string} [ink]
 */
function bar(from, to, y, height, label, ink) {
  if (to < state.from || from > state.to) return;
  const left = Math.max(xOf(from), NAMES), width = Math.max(Math.min(xOf(to), canvasWidth) - left, 1);
  pen.fillRect(left, y, width, height);
  if (!label || !ink || height < 11 || width < 24) return;
  if (!take(left, y, Math.min(pen.measureText(label).width + 3, width - 2), height)) return;
  pen.save();
  pen.beginPath();
  pen.rect(left, y, width - 2, height);
  pen.clip();
  pen.globalAlpha = 1;
  pen.fillStyle = ink;
  pen.fillText(label, left + 3, y + height / 2);
  pen.restore();
}

/**
 * @param {string} text
 * @param {number} y of its middle
 */
function nameRow(text, y) {
  pen.globalAlpha = 1;
  pen.fillStyle = colour("soft");
  pen.fillText(text, 0, y, NAMES - 6);
}

/**
 * Writes a value of a lane's scale, next to the lane.
 * @param {string} text
 * @param {number} y of its middle
 */
function nameTick(text, y) {
  pen.textAlign = "right";
  pen.fillStyle = colour("soft");
  pen.fillText(text, NAMES - 6, y, NAMES - 6);
  pen.textAlign = "left";
}

/** Draws the place of the window in the run, the ticks, and their lines through all lanes. */
function drawAxis() {
  const room = canvasWidth - NAMES, whole = Math.max(run.end, 1);
  pen.fillStyle = colour("line");
  pen.fillRect(NAMES, 0, room, 4);
  pen.fillStyle = colour("soft");
  pen.fillRect(NAMES + (Math.max(state.from, 0) / whole) * room, 0, Math.max(((state.to - state.from) / whole) * room, 3), 4);
  const least = Math.max(((state.to - state.from) / room) * 90, run.timed ? 1 : 1000), power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find(n => n * power >= least) || 10);
  const first = Math.ceil((Math.max(state.from, 0) + run.origin) / step) * step - run.origin;
  for (let n = 0; first + n * step <= state.to && n < 100; n++) {
    const time = first + n * step;
    pen.fillStyle = colour("line");
    pen.fillRect(xOf(time), 10, 1, canvas.height);
    pen.fillStyle = colour("soft");
    pen.fillText(timeText(time, Math.max(0, 6 - Math.floor(Math.log10(step)))), xOf(time) + 3, 16);
  }
}

function drawFaults() {
  const { top, row } = lanes.faults, ink = colour("ink");
  run.kinds.forEach((kind, i) => nameRow(kind.name, top + row * (i + 0.5)));
  const colours = run.kinds.map(kind => colour("k" + kind.colour));
  for (const f of run.faults) {
    const y = top + row * f.kind;
    pen.fillStyle = colours[f.kind];
    pen.globalAlpha = 1;
    bar(f.inject, f.to, y + row - 3, 2);
    pen.globalAlpha = f.verified ? 0.35 : 0.1;
    bar(f.from, f.to, y, row - 1, f.victims + (f.verified ? "" : " (not verified)"), ink);
  }
}

function drawNodes() {
  const { top, row } = lanes.nodes, ink = colour("ink"), paper = colour("paper"), down = colour("down");
  const colours = Array.from({ length: 7 }, (_, i) => colour("r" + i));
  if (row >= 11) run.nodes.forEach((name, i) => nameRow(name, top + row * (i + 0.5)));
  for (const span of run.spans) {
    const isDown = span.colour < 0;
    pen.fillStyle = isDown ? down : colours[span.colour];
    pen.globalAlpha = isDown ? 1 : span.colour === 0 ? 0.5 : 0.2;
    bar(span.from, span.to, top + row * span.node, Math.max(row - 2, 1), span.text, isDown ? paper : ink);
  }
  drawOutput();
}

/** Draws a tick at the foot of a node's row for each matching line of its log, so that a silence shows. */
function drawOutput() {
  const { top, row } = lanes.nodes, [first, last] = visibleRange(), scale = (canvasWidth - NAMES) / (state.to - state.from);
  const names = run.nodes.map(label => label.split(" (")[0]), rows = events.node.texts.map(name => names.indexOf(name));
  const drawnTo = run.nodes.map(() => NAMES - 1), height = Math.min(4, row / 4);
  pen.fillStyle = colour("soft");
  pen.globalAlpha = 1;
  for (let i = first; i < last; i++) {
    const n = rows[events.node.numbers[i]], x = Math.floor(NAMES + (events.time[i] - state.from) * scale);
    if (events.kind[i] !== LOG || !state.matches[i] || n < 0 || x <= drawnTo[n]) continue;
    pen.fillRect(x, top + row * (n + 1) - 2 - height, 1, height);
    drawnTo[n] = x;
  }
}

/**
 * @param {number} i an event
 * @returns {[number, number]} the top and the height of its row
 */
function rowOf(i) {
  const kind = events.kind[i], lane = kind < RECORD ? lanes.clients : kind === LOG ? lanes.logs : lanes.records;
  return [lane.top + (kind < RECORD ? lane.row * run.rows[events.process.numbers[i] - 1] : 0), lane.height && Math.max(lane.row - 2, 1)];
}

/** @returns {[number, number]} the range of events that may overlap the window */
function visibleRange() {
  return [firstFrom(events.reach, state.from), firstFrom(events.time, state.to + 1)];
}

/**
 * @param {Uint8Array} inView 1 for each process that has a call in the window
 * @returns {string[]} the label of each row of clients. In a shared row, it prefers the selected call and the marked ones.
 */
function clientLabels(inView) {
  const members = run.clients.map(() => 0), shown = run.clients.map(() => 0), named = run.clients.map(() => 0);
  run.rows.forEach((row, n) => {
    if (row < 0) return;
    members[row]++;
    shown[row] += inView[n + 1];
    if (inView[n + 1] && !named[row]) named[row] = n + 1;
  });
  for (const i of [...state.marked, state.selected]) {
    const process = i >= 0 && events.kind[i] < RECORD ? events.process.numbers[i] : 0;
    if (inView[process]) named[run.rows[process - 1]] = process;
  }
  return run.clients.map((first, row) => {
    if (members[row] === 1) return "process " + first;
    return named[row] ? "process " + events.process.texts[named[row]] + (shown[row] > 1 ? " +" + (shown[row] - 1) : "") : "";
  });
}

/**
 * Draws each matching event in its row. It first collects the gravest kind for each pixel, so that its time
 * hardly depends on the number of calls, and a single failure among thousands shows.
 */
function drawEvents() {
  const [first, last] = visibleRange(), width = Math.ceil(canvasWidth), scale = (canvasWidth - NAMES) / (state.to - state.from);
  const { time, took, kind } = events, processes = events.process.numbers, pixels = new Uint8Array((run.clients.length + 2) * width);
  /** @type {number[]} */
  const wide = [];
  const inView = new Uint8Array(events.process.texts.length);
  for (let i = first; i < last; i++) {
    if (!state.matches[i] || time[i] + took[i] < state.from) continue;
    const row = kind[i] < RECORD ? run.rows[processes[i] - 1] : run.clients.length + Number(kind[i] === LOG);
    const from = Math.max(NAMES, Math.floor(NAMES + (time[i] - state.from) * scale));
    const to = Math.min(width, Math.max(from + 1, Math.floor(NAMES + (time[i] + took[i] - state.from) * scale) - 1));
    const rank = kind[i] === OPEN ? 1 : kind[i] + 2; // an open call must not hide later ones
    for (let x = row * width + from; x < row * width + to; x++) pixels[x] = Math.max(pixels[x], rank);
    if (kind[i] < RECORD) inView[processes[i]] = 1;
    if (to - from > 24 && wide.length < 1000) wide.push(i);
  }
  const colours = ["", "open", "ok", "fail", "info", "", "soft", "soft", "soft"].map(colour), labels = clientLabels(inView);
  pen.globalAlpha = 1;
  for (let row = 0; row < run.clients.length + 2; row++) {
    const lane = [lanes.clients, lanes.records, lanes.logs][Math.max(0, row - run.clients.length + 1)];
    const y = lane.top + (row < run.clients.length ? row * lane.row : 0);
    const hasOwnName = lane === lanes.clients && lane.row >= 11;
    if (lane.height && (hasOwnName || y === lane.top)) nameRow(hasOwnName ? labels[row] : lane.name, y + 7);
    for (let x = NAMES, from = x; lane.height && x <= width; x++) {
      const rank = pixels[row * width + from];
      if (x < width && pixels[row * width + x] === rank) continue;
      pen.fillStyle = colours[rank];
      if (rank) pen.fillRect(from, y, x - from, Math.max(lane.row - 2, 1));
      from = x;
    }
  }
  drawMarksAndLabels(wide);
}

/**
 * Frames the marked events and the selected one, and labels events. The framed ones get their labels first.
 * Of the others, later ones go first, since they are drawn above an open call.
 * @param {number[]} wide the events whose bars have room for a label
 */
function drawMarksAndLabels(wide) {
  const marked = new Set(state.marked.slice(0, 200)), framed = new Set(marked), ink = colour("on");
  for (const i of marked) frame(i, "bad", 2);
  if (state.selected >= 0) {
    frame(state.selected, "ink", 4);
    framed.add(state.selected);
  }
  const labelInside = (/** @type {number} */ i) => {
    pen.fillStyle = "transparent";
    bar(events.time[i], events.time[i] + events.took[i], ...rowOf(i), describe(i), ink);
  };
  wide.filter(i => framed.has(i)).forEach(labelInside);
  if (state.marked.length <= 12) framed.forEach(i => labelBeside(i, marked.has(i) ? "bad" : "ink"));
  wide.filter(i => !framed.has(i)).reverse().forEach(labelInside);
}

/** Draws a dot for each matching call, at the logarithm of its latency. */
function drawLatency() {
  const { top, height } = lanes.latency, { time, took, kind } = events;
  const first = firstFrom(time, state.from), last = visibleRange()[1];
  let least = Infinity, most = 1;
  for (let i = first; i < last; i++) {
    if (kind[i] >= OPEN || !state.matches[i]) continue;
    least = Math.min(least, Math.max(took[i], 1));
    most = Math.max(most, took[i]);
  }
  nameRow("latency", top + height / 2);
  if (least > most) return;
  const low = Math.floor(Math.log10(least)), high = Math.max(Math.ceil(Math.log10(most)), low + 1);
  const decade = (height - 2) / (high - low);
  for (let power = high; power >= low; power -= Math.ceil(11 / decade)) {
    const y = top + (high - power) * decade;
    nameTick(durationText(10 ** power), y);
    pen.fillStyle = colour("line");
    pen.fillRect(NAMES, y, canvasWidth - NAMES, 1);
  }
  const columns = Math.ceil((canvasWidth - NAMES) / 2) + 1, rows = height / 2, cells = new Uint8Array(columns * rows);
  for (let i = first; i < last; i++) {
    if (kind[i] >= OPEN || !state.matches[i]) continue;
    const row = Math.round(((high - Math.log10(Math.max(took[i], 1))) / (high - low)) * (rows - 1));
    const cell = row * columns + Math.floor((xOf(time[i]) - NAMES) / 2);
    cells[cell] = Math.max(cells[cell], kind[i] + 1);
  }
  KINDS.slice(0, OPEN).forEach((name, k) => {
    pen.fillStyle = colour(name);
    for (let cell = cells.indexOf(k + 1); cell >= 0; cell = cells.indexOf(k + 1, cell + 1)) {
      pen.fillRect(NAMES + 2 * (cell % columns), top + 2 * Math.floor(cell / columns), 2, 2);
    }
  });
}

/** Draws the matching calls per second, by the time of their completion, as columns stacked by outcome. */
function drawRate() {
  const { top, height } = lanes.rate, { time, took, kind } = events, [first, last] = visibleRange();
  const STEP = 8, columns = Math.ceil((canvasWidth - NAMES) / STEP), counts = new Uint32Array(columns * OPEN);
  for (let i = first; i < last; i++) {
    const column = Math.floor((xOf(time[i] + took[i]) - NAMES) / STEP);
    if (kind[i] < OPEN && state.matches[i] && column >= 0 && column < columns) counts[column * OPEN + kind[i]]++;
  }
  const sums = Array.from({ length: columns }, (_, c) => counts[c * OPEN] + counts[c * OPEN + 1] + counts[c * OPEN + 2]);
  const most = Math.max(1, ...sums), period = timeOf(STEP) - timeOf(0);
  const perSecond = Number(((most / period) * 1e6).toPrecision(2)).toLocaleString("en") + "/s";
  nameTick(most < 10 ? `${most} in ${durationText(period)}` : perSecond, top + 10); // a few calls make no rate
  nameRow("rate", top + height / 2);
  const bottoms = new Float64Array(columns).fill(top + height);
  KINDS.slice(0, OPEN).forEach((name, k) => {
    pen.fillStyle = colour(name);
    for (let c = 0; c < columns; c++) {
      const size = (counts[c * OPEN + k] / most) * height;
      pen.fillRect(NAMES + c * STEP, (bottoms[c] -= size), STEP - 1, size);
    }
  });
}

/** @returns {[number, number] | null} the period without calls and faults before the final phase, if there is one */
function findRecovery() {
  const first = events.final.indexOf(1);
  let from = 0;
  for (let i = 0; i < first; i++) {
    if (events.kind[i] < RECORD) from = Math.max(from, events.time[i] + (events.kind[i] === OPEN ? 0 : events.took[i]));
  }
  for (const fault of run.faults) { // clients may all hang during a fault, and without its cure there is no recovery
    if (first >= 0 && fault.from < events.time[first]) from = Math.max(from, fault.to);
  }
  return first >= 0 && from < events.time[first] ? [from, events.time[first]] : null;
}

/** Labels the recovery in the lane of the rate, where it would look like an outage. */
function drawRecovery() {
  if (!recovery) return;
  pen.fillStyle = colour("zebra");
  bar(recovery[0], recovery[1], lanes.rate.top, lanes.rate.height, "recovery: no calls until the final phase", colour("soft"));
}

/**
 * @param {number} i an event
 * @returns {DOMRect | null} its part in the window, if it has one
 */
function boxOf(i) {
  const [y, height] = rowOf(i), left = Math.max(xOf(events.time[i]), NAMES), right = Math.min(xOf(events.time[i] + events.took[i]), canvasWidth);
  return right < NAMES || left > canvasWidth || !height ? null : new DOMRect(left, y, right - left, height);
}

/**
 * Draws a frame around an event.
 * @param {number} i
 * @param {string} name of the colour
 * @param {number} margin
 */
function frame(i, name, margin) {
  const box = boxOf(i);
  if (!box) return;
  pen.strokeStyle = colour(name);
  pen.lineWidth = 2;
  pen.strokeRect(box.x - margin, box.y - margin + 1, box.width + 2 * margin, box.height + 2 * margin - 2);
}

/**
 * Writes a label beside an event, if the event is narrow and one of its sides is free.
 * @param {number} i
 * @param {string} name of the colour
 */
function labelBeside(i, name) {
  const box = boxOf(i);
  if (!box || box.width > 60) return;
  const label = (events.op[i] < 0 ? "" : `op ${opOf(i)}: `) + describe(i).slice(0, 40), width = pen.measureText(label).width + 6;
  const top = box.y + box.height / 2 - 7;
  const x = [box.right + 6, box.left - width - 6].find(x => x >= NAMES && x + width < canvasWidth && take(x, top, width, 14));
  if (x === undefined) return;
  pen.fillStyle = colour("paper");
  pen.fillRect(x, top, width, 14);
  pen.fillStyle = colour(name);
  pen.fillText(label, x + 3, top + 7);
}

function drawLanes() {
  pen.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
  pen.clearRect(0, 0, canvas.width, canvas.height);
  pen.font = "11px system-ui, sans-serif";
  pen.textBaseline = "middle";
  pen.globalAlpha = 1;
  taken = [];
  drawAxis();
  drawFaults();
  drawNodes();
  drawEvents();
  if (run.timed) {
    drawLatency();
    drawRecovery();
    drawRate();
  }
  pen.fillStyle = colour("ink");
  if (state.cursor >= state.from) pen.fillRect(xOf(state.cursor), 6, 1, canvas.height);
}

/**
 * @param {number} x
 * @param {number} y
 * @returns {number} the event that is drawn there or nearby, or -1
 */
function eventAt(x, y) {
  const time = timeOf(x), slack = timeOf(5) - timeOf(0);
  const fault = run.faults.find(f => Math.floor((y - lanes.faults.top) / lanes.faults.row) === f.kind && f.inject - slack <= time && time <= f.to + slack);
  if (fault) return eventOf(fault.op);
  let best = -1, least = slack;
  for (let i = firstFrom(events.reach, time - slack); i < events.count && events.time[i] <= time + slack; i++) {
    const [top, height] = rowOf(i), distance = Math.max(0, events.time[i] - time, time - events.time[i] - events.took[i]);
    if (state.matches[i] && height && y >= top - 1 && y <= top + height + 1 && distance <= least) [best, least] = [i, distance];
  }
  return best;
}
