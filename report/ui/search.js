// The search: an event matches a query if it matches each of its terms.
"use strict";

/**
 * @param {Texts} column
 * @param {(text: string) => boolean} wanted
 * @returns {(i: number) => boolean} a test of events, which has asked wanted once for each text
 */
function having(column, wanted) {
  const matches = Uint8Array.from(column.texts, text => Number(wanted(text.toLowerCase())));
  return i => matches[column.numbers[i]] === 1;
}

/**
 * @param {string} term in lower case
 * @returns {(i: number) => boolean}
 */
function termTest(term) {
  const [, name, rest] = /^(key|f|node|process|type|op):(.+)$/.exec(term) || [];
  const values = (rest || "").split(",");
  if (name === "type") return i => values.includes(KINDS[events.kind[i]]) || (events.final[i] === 1 && values.includes("final"));
  if (name === "op") return i => values.includes(String(events.op[i])) || values.includes(String(events.end[i]));
  if (name === "key") {
    const isWanted = (/** @type {string} */ key) => values.includes(key) || values.includes(key.replace(/^"(.*)"$/, "$1"));
    const own = having(events.key, isWanted), within = having(events.keys, keys => keys.split("\t").some(isWanted));
    return i => own(i) || within(i);
  }
  if (name) return having(events[/** @type {"f" | "node" | "process"} */ (name)], text => values.includes(text));

  const [, sign, amount, unit] = /^([<>])([0-9.]+)(us|µs|ms|s)$/.exec(term) || [];
  if (sign) {
    const bound = Number(amount) * (unit === "s" ? 1e6 : unit === "ms" ? 1e3 : 1);
    return i => events.kind[i] < RECORD && (sign === ">" ? events.took[i] > bound : events.took[i] < bound);
  }
  const columns = [events.f, events.key, events.value, events.result, events.error, events.node, events.process];
  const tests = columns.map(column => having(column, text => text.includes(term)));
  return i => tests.some(test => test(i));
}

/**
 * @param {string} query
 * @returns {Uint8Array} 1 for each event that matches
 */
function search(query) {
  const matches = new Uint8Array(events.count).fill(1);
  for (const test of query.toLowerCase().split(/\s+/).filter(Boolean).map(termTest)) {
    for (let i = 0; i < events.count; i++) {
      if (matches[i] && !test(i)) matches[i] = 0;
    }
  }
  return matches;
}
