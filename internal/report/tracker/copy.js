// The buttons that copy a bug report. The pages of runs and of hunts share this file.

/**
 * Copies the text of an element. If the browser refuses, the text stays selected, so that the user can copy it.
 * @param {Element} text
 * @returns {Promise<boolean>} whether the clipboard has the text
 */
async function copyText(text) {
  getSelection()?.selectAllChildren(text);
  // The sandbox of the command serve allows only the older way.
  const copied = await navigator.clipboard?.writeText(text.textContent ?? "").then(() => true, () => false) || document.execCommand("copy");
  if (copied) getSelection()?.removeAllRanges();
  return copied;
}

for (const block of document.querySelectorAll(".tracker")) {
  const button = block.querySelector("button"), text = block.querySelector("pre");
  if (!button || !text) continue;
  button.hidden = false;
  button.addEventListener("click", async () => {
    button.textContent = await copyText(text) ? "Copied" : "Selected: copy it with the keyboard";
  });
}
