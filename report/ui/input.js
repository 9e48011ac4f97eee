// The controls of the explorer: buttons, keys, pointers and the address. This file starts the explorer.
"use strict";

const searchField = /** @type {HTMLInputElement} */ (byId("search"));

/** The pending frame, and the timer that writes the address. Browsers limit how often a page may do that. */
let frameDue = 0, addressDue = 0;

function draw() {
  frameDue = 0;
  drawLanes();
  showDetails();
  showList();
}

/** Draws the state that the user has changed, and writes it to the address. */
function changed() {
  frameDue = frameDue || requestAnimationFrame(draw);
  clearTimeout(addressDue);
  addressDue = setTimeout(() => history.replaceState(null, "", addressOfState()), 100);
}

/** @param {1 | -1} direction */
function step(direction) {
  const i = nextMatch(state.selected < 0 && direction > 0 ? position() : position() + direction, direction);
  if (i >= 0) select(i);
}

/** @returns {number} the cursor if it is in the window, else the window's middle */
function pivot() {
  return state.cursor > state.from && state.cursor < state.to ? state.cursor : (state.from + state.to) / 2;
}

/** @type {Record<string, () => void>} the actions, by their keys */
const actions = {
  "+": () => zoom(0.5, pivot()),
  "=": () => zoom(0.5, pivot()),
  "-": () => zoom(2, pivot()),
  "0": () => setWindow(-run.end, 2 * run.end),
  ArrowLeft: () => pan((state.from - state.to) / 5),
  ArrowRight: () => pan((state.to - state.from) / 5),
  ArrowUp: () => step(-1),
  ArrowDown: () => step(1),
  Enter: () => showEvents(state.selected < 0 ? [] : [state.selected]),
  Escape: () => select(-1),
  "/": () => searchField.focus(),
};

function listenToKeys() {
  canvas.addEventListener("keydown", e => {
    if (!Object.keys(actions).includes(e.key) || e.ctrlKey || e.metaKey || e.altKey) return;
    e.preventDefault();
    actions[e.key]();
    changed();
  });
  for (const button of byId("explorer").querySelectorAll("button")) {
    button.addEventListener("click", () => {
      actions[button.value]();
      changed();
    });
  }
  searchField.addEventListener("input", () => {
    setQuery(searchField.value);
    changed();
  });
  searchField.addEventListener("keydown", e => {
    if (e.key !== "Enter") return;
    const next = nextMatch(position(), 1);
    select(next < 0 ? nextMatch(0, 1) : next);
    canvas.focus();
    changed();
  });
}

/** A drag pans, two fingers zoom, and a click selects. */
function listenToPointers() {
  /** @type {Map<number, number>} the x of each pointer that is down */
  const down = new Map();
  let travelled = 0;
  canvas.addEventListener("pointerdown", e => {
    canvas.setPointerCapture(e.pointerId);
    travelled = down.size ? Infinity : 0;
    down.set(e.pointerId, e.offsetX);
  });
  canvas.addEventListener("pointermove", e => {
    const before = down.get(e.pointerId), other = [...down].find(([id]) => id !== e.pointerId);
    if (before === undefined) {
      const i = eventAt(e.offsetX, e.offsetY);
      canvas.title = i < 0 ? "" : describe(i);
      return;
    }
    down.set(e.pointerId, e.offsetX);
    travelled += Math.abs(e.offsetX - before);
    if (other) zoom(Math.max(Math.abs(before - other[1]), 10) / Math.max(Math.abs(e.offsetX - other[1]), 10), timeOf(other[1]));
    else pan(timeOf(before) - timeOf(e.offsetX));
    changed();
  });
  canvas.addEventListener("pointerup", e => {
    if (!down.delete(e.pointerId) || travelled > 4 || e.offsetX < NAMES) return;
    state.cursor = timeOf(e.offsetX);
    select(eventAt(e.offsetX, e.offsetY));
    changed();
  });
  canvas.addEventListener("pointercancel", e => down.delete(e.pointerId));
  canvas.addEventListener("wheel", e => {
    if (document.activeElement !== canvas && !e.ctrlKey) return; // the wheel still scrolls the page
    e.preventDefault();
    zoom(2 ** Math.max(-1, Math.min(e.deltaY / 200, 1)), timeOf(e.offsetX));
    pan(timeOf(e.deltaX) - timeOf(0));
    changed();
  }, { passive: false });
  byId("list").addEventListener("click", e => {
    const row = /** @type {Element} */ (e.target).closest("tr");
    if (row && String(getSelection()) === "") select(Number(row.dataset.event));
    changed();
  });
}

/** Opens the anomaly that the address names, as the link of a hunt's find does. */
function openTarget() {
  const anomaly = document.querySelector("details:target");
  anomaly?.setAttribute("open", "");
  anomaly?.scrollIntoView();
}

/**
 * Shows the state in the address. An address without one, such as that of a section, leaves the state alone.
 * @returns {boolean} whether the address had a state
 */
function followAddress() {
  clearTimeout(addressDue);
  openTarget();
  if (!location.hash.includes("=")) return false;
  setStateFrom(location.hash);
  searchField.value = state.query;
  draw();
  byId("explorer").scrollIntoView();
  canvas.focus({ preventScroll: true });
  return true;
}

async function start() {
  events = await readEvents();
  recovery = findRecovery();
  byId("controls").hidden = false;
  byId("loading").remove();
  layOut();
  if (!followAddress()) {
    setStateFrom("#anomaly=" + (byId("explorer").dataset.opening || ""));
    draw();
  }
  listenToKeys();
  listenToPointers();
  addEventListener("hashchange", followAddress);
  // A link to the present address causes no hashchange.
  addEventListener("click", e => {
    const link = /** @type {Element} */ (e.target).closest("a");
    if (link && link.href === location.href) followAddress();
  });
  addEventListener("resize", () => {
    layOut();
    draw();
  });
  for (const medium of ["(prefers-color-scheme: dark)", "print"]) matchMedia(medium).addEventListener("change", draw);
}

addEventListener("load", openTarget); // a page that is still loading has no target
start().catch(error => {
  byId("count").textContent = "The explorer cannot start: " + error;
  throw error;
});
