// The text below the canvas: the state at the cursor, the selected event, and the events around the cursor.
// All text of the run enters the page by textContent.
"use strict";

/** The number of rows in the list of events. */
const LISTED = 24;

/**
 * @param {string} tag
 * @param {...(string | Node)} children
 * @returns {HTMLElement}
 */
function element(tag, ...children) {
  const made = document.createElement(tag);
  made.append(...children);
  return made;
}

/**
 * @param {number} i an event, or a position between events
 * @param {1 | -1} direction
 * @returns {number} the nearest matching event from i on in that direction, or -1
 */
function nextMatch(i, direction) {
  if (i < 0 && direction < 0) return -1;
  return direction > 0 ? state.matches.indexOf(1, Math.max(i, 0)) : state.matches.lastIndexOf(1, i);
}

/** @returns {number} the selected event, or else the first one from the cursor on */
function position() {
  return state.selected < 0 ? firstFrom(events.time, state.cursor) : state.selected;
}

/** Shows the selected event, and the roles and the faults at the cursor. */
function showDetails() {
  const i = state.selected, at = state.cursor;
  /** @type {[string, string][]} */
  const rows = [["cursor", timeText(at)]];
  if (i >= 0) {
    const isCall = events.kind[i] < RECORD;
    const took = isCall && events.kind[i] !== OPEN ? " after " + durationText(events.took[i]) : "";
    rows.push([events.op[i] < 0 ? "line" : "op " + opOf(i), describe(i)], ["type", KINDS[events.kind[i]] + took]);
    rows.push(["process", textOf(events.process, i)], ["node", textOf(events.node, i)]);
    if (events.op[i] !== events.end[i]) rows.push(opOf(i) === events.end[i] ? ["invoked", "op " + events.op[i]] : ["completed", "op " + events.end[i]]);
  }
  const faults = run.faults.filter(f => f.inject <= at && at <= f.to).map(f => `${f.id} (${f.victims})`);
  const roles = run.spans.filter(s => s.from <= at && (at < s.to || s.to === run.end)).map(s => `${run.nodes[s.node]} ${s.text}`);
  rows.push(["faults", run.kinds.length ? faults.join("; ") || "none" : ""], ["roles", roles.sort().join("; ")]);
  byId("details").replaceChildren(...rows.filter(([, text]) => text).map(([name, text]) => element("div", element("dt", name), element("dd", text))));
}

/**
 * @param {number} i an event
 * @returns {HTMLElement} its row in the list
 */
function listRow(i) {
  const kind = KINDS[events.kind[i]], type = element("td", kind);
  type.className = "type";
  const cells = [timeText(events.time[i]), events.op[i] < 0 ? "" : String(opOf(i)), textOf(events.process, i), textOf(events.node, i)];
  const row = element("tr", ...cells.map(text => element("td", text)), type, element("td", element("code", describe(i))));
  row.className = [kind, i === state.selected && "selected", state.marked.includes(i) && "marked"].filter(Boolean).join(" ");
  row.dataset.event = String(i);
  return row;
}

/** Lists the matching events around the cursor. */
function showList() {
  const listed = [];
  for (let i = nextMatch(position() - 1, -1); i >= 0 && listed.length < LISTED; i = nextMatch(i - 1, -1)) listed.unshift(i);
  const before = listed.length;
  for (let i = nextMatch(position(), 1); i >= 0 && listed.length < before + LISTED; i = nextMatch(i + 1, 1)) listed.push(i);
  const from = Math.max(0, Math.min(before - LISTED / 3, listed.length - LISTED));
  byId("list").replaceChildren(...listed.slice(from, from + LISTED).map(listRow));
  const matching = state.query ? state.matches.reduce((sum, match) => sum + match, 0).toLocaleString("en") + " of " : "";
  const shown = `${timeText(Math.max(state.from, 0))} to ${timeText(Math.min(state.to, run.end))}`;
  byId("count").textContent = `${matching}${events.count.toLocaleString("en")} events; ${shown}`;
}
