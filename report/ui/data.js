// The events of the run, decoded from the columns that report/columns.go writes.
"use strict";

/** The names of the kinds of events. Those before RECORD are calls. */
const KINDS = ["ok", "fail", "info", "open", "record", "nemesis", "log"];
const OPEN = 3, RECORD = 4, LOG = 6, FINAL = 8;

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
function byId(id) {
  return /** @type {HTMLElement} */ (document.getElementById(id));
}

/** @type {Run} */
const run = JSON.parse(byId("data").textContent || "");

/** @type {Events} */
let events;

/** Reads variable-length integers. It multiplies, since times exceed 32 bits. */
class Reader {
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  /** @returns {number} */
  unsigned() {
    let sum = 0;
    for (let weight = 1; ; weight *= 128) {
      const byte = this.bytes[this.at++];
      sum += (byte & 127) * weight;
      if (!(byte >= 128)) return sum;
    }
  }

  /** @returns {number} */
  signed() {
    const n = this.unsigned();
    return n % 2 ? -(n + 1) / 2 : n / 2;
  }

  /** @returns {Reader} the next part, which its size precedes */
  part() {
    const size = this.unsigned();
    return new Reader(this.bytes.subarray(this.at, this.at += size));
  }

  /** @returns {string[]} the next part as a dictionary, after the empty text */
  dictionary() {
    return ("\n" + new TextDecoder().decode(this.part().bytes)).split("\n").slice(0, -1);
  }
}

/**
 * Decodes columns that share a dictionary. A result's code may refer to its event's argument.
 * @param {Reader} all
 * @param {number} columns 1, or 2 for arguments and results
 * @returns {Texts[]}
 */
function readTexts(all, columns) {
  const NEW = 1, ARGUMENT = 2, OLD = 3;
  const texts = all.dictionary();
  const readers = Array.from({ length: columns }, () => all.part());
  const numbers = readers.map(() => new Uint32Array(run.count));
  for (let i = 0, newest = 0; i < run.count; i++) {
    for (let c = 0; c < columns; c++) {
      const code = readers[c].unsigned();
      if (code >= OLD) numbers[c][i] = newest - (code - OLD);
      else if (code === NEW) numbers[c][i] = ++newest;
      else if (code === ARGUMENT) numbers[c][i] = numbers[0][i];
    }
  }
  return numbers.map(column => ({ numbers: column, texts }));
}

/** @returns {Promise<Events>} */
async function readEvents() {
  const binary = atob(run.events), packed = new Uint8Array(binary.length);
  for (let i = 0; i < packed.length; i++) packed[i] = binary.charCodeAt(i);
  const stream = /** @type {ReadableStream<Uint8Array>} */ (new Response(packed).body).pipeThrough(new DecompressionStream("gzip"));
  const all = new Reader(new Uint8Array(await new Response(stream).arrayBuffer()));
  const count = run.count;
  const time = new Float64Array(count), took = new Float64Array(count), reach = new Float64Array(count);
  const op = new Int32Array(count), end = new Int32Array(count), kind = new Uint8Array(count), final = new Uint8Array(count);
  const times = all.part(), latencies = all.part(), ops = all.part(), ends = all.part(), kinds = all.part().bytes;
  for (let i = 0, at = 0, index = 0, latest = 0; i < count; i++) {
    time[i] = at += times.unsigned();
    took[i] = latencies.unsigned();
    op[i] = index += ops.signed();
    end[i] = index + ends.unsigned();
    kind[i] = kinds[i] % FINAL;
    final[i] = Number(kinds[i] >= FINAL);
    if (kind[i] === OPEN) took[i] = run.end - at;
    reach[i] = latest = Math.max(latest, at + took[i]);
  }
  const [process, node, f, key, error, keys] = [1, 1, 1, 1, 1, 1].map(columns => readTexts(all, columns)[0]);
  const [value, result] = readTexts(all, 2);
  return { count, time, took, reach, op, end, kind, final, process, node, f, key, error, keys, value, result };
}

/**
 * @param {Texts} column
 * @param {number} i an event
 * @returns {string}
 */
function textOf(column, i) {
  return column.texts[column.numbers[i]];
}

/**
 * @param {Float64Array} sorted
 * @param {number} time
 * @returns {number} the first index whose time is not less, or the length
 */
function firstFrom(sorted, time) {
  let low = 0, high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle] < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * @param {number} op
 * @returns {number} the event that begins or ends with the op, or -1
 */
function eventOf(op) {
  const i = op < 0 ? -1 : events.op.indexOf(op);
  return i < 0 && op >= 0 ? events.end.indexOf(op) : i;
}

/**
 * @param {number} i an event
 * @returns {string} its content, such as "read k2 → null"
 */
function describe(i) {
  const f = textOf(events.f, i), value = textOf(events.value, i), error = textOf(events.error, i);
  let result = textOf(events.result, i);
  if (!result && KINDS[events.kind[i]] === "ok" && ["read", "dequeue", "pop"].includes(f)) result = "null";
  const answer = result && result !== value ? "→ " + result : "";
  return [f, textOf(events.key, i), value, answer, error && `(${error})`, events.final[i] && "[final]"].filter(Boolean).join(" ");
}

/**
 * @param {number} time
 * @param {number} [digits] after the point
 * @returns {string} a time of the run
 */
function timeText(time, digits = 6) {
  return run.timed ? ((time + run.origin) / 1e6).toFixed(digits) + "s" : "op " + Math.round(time / 1000);
}

/**
 * @param {number} micros
 * @returns {string} a duration with three digits
 */
function durationText(micros) {
  if (!run.timed) return Math.round(micros / 1000) + " ops";
  const unit = micros < 1e3 ? 0 : micros < 1e6 ? 1 : 2;
  return Number((micros / 1000 ** unit).toPrecision(3)) + ["µs", "ms", "s"][unit];
}
