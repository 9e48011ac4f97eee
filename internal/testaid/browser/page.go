package browser

import (
	"encoding/json"
	"fmt"
	"time"
)

// Screen sets the size of the window, and the theme: light or dark.
func (b *Browser) Screen(width, height int, theme string) {
	b.t.Helper()
	b.Call("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}, nil)
	b.Call("Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": theme}}}, nil)
}

// Open loads a page anew, even if only the fragment of its address differs from the present one.
func (b *Browser) Open(address string) {
	b.t.Helper()
	for _, url := range []string{"about:blank", address} {
		b.Errors, b.Requests = nil, nil
		b.Navigate(func() { b.Call("Page.navigate", map[string]any{"url": url}, nil) })
	}
}

// Navigate calls act, and waits for the page that it loads.
func (b *Browser) Navigate(act func()) {
	b.t.Helper()
	loads := b.loads
	for act(); b.loads == loads; {
		b.receive()
	}
}

// Eval returns the value of a JavaScript expression, after a promise has settled.
func Eval[T any](b *Browser, format string, args ...any) (value T) {
	b.t.Helper()
	expression := fmt.Sprintf(format, args...)
	var answer struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails json.RawMessage
	}
	b.Call("Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true, "awaitPromise": true}, &answer)
	if answer.ExceptionDetails != nil || answer.Result.Value != nil && json.Unmarshal(answer.Result.Value, &value) != nil {
		b.t.Fatalf("%.300s: %s%s", expression, answer.Result.Value, answer.ExceptionDetails)
	}
	return value
}

// Await waits until a JavaScript expression is true.
func (b *Browser) Await(format string, args ...any) {
	b.t.Helper()
	for began := time.Now(); !Eval[bool](b, "Boolean("+format+")", args...); time.Sleep(5 * time.Millisecond) {
		if time.Since(began) > patience/4 {
			b.t.Fatalf("never true: %s; errors: %q", fmt.Sprintf(format, args...), b.Errors)
		}
	}
}

// keyCodes has the codes of the keys that the browser itself acts on.
var keyCodes = map[string]int{"Tab": 9, "Enter": 13, "Escape": 27}

// Press presses keys, each of which is a character or a name such as ArrowLeft.
func (b *Browser) Press(keys ...string) {
	b.t.Helper()
	for _, key := range keys {
		event := map[string]any{"type": "keyDown", "key": key, "windowsVirtualKeyCode": keyCodes[key]}
		if len(key) == 1 {
			event["text"] = key
		} else if key == "Enter" {
			event["text"] = "\r"
		}
		b.Call("Input.dispatchKeyEvent", event, nil)
		b.Call("Input.dispatchKeyEvent", map[string]any{"type": "keyUp", "key": key}, nil)
	}
}

// Drag presses the mouse button at a point of the window, moves by dx, and releases it.
func (b *Browser) Drag(x, y, dx float64) {
	b.t.Helper()
	for i, kind := range []string{"mousePressed", "mouseMoved", "mouseReleased"} {
		b.Call("Input.dispatchMouseEvent", map[string]any{"type": kind, "x": x + dx*float64(min(i, 1)), "y": y, "button": "left", "clickCount": 1}, nil)
	}
}

// Click scrolls to the element that a JavaScript expression returns, and clicks it with the mouse.
func (b *Browser) Click(format string, args ...any) {
	b.t.Helper()
	at := Eval[[2]float64](b, `(e => { e.scrollIntoView({block: "center"}); const r = e.getClientRects()[0]; return [r.x + r.width / 2, r.y + r.height / 2]; })(%s)`, fmt.Sprintf(format, args...))
	b.Drag(at[0], at[1], 0)
}

// Screenshot returns the window as PNG.
func (b *Browser) Screenshot() []byte {
	b.t.Helper()
	var shot struct{ Data []byte }
	b.Call("Page.captureScreenshot", nil, &shot)
	return shot.Data
}

// contrastScript defines ratio, the contrast of two CSS colours by WCAG 2, and behind, an element's background.
const contrastScript = `
	const pen = document.createElement("canvas").getContext("2d", {willReadFrequently: true});
	const luminance = colour => {
		pen.fillStyle = colour;
		pen.fillRect(0, 0, 1, 1);
		const [r, g, b] = [...pen.getImageData(0, 0, 1, 1).data].map(c => c / 255).map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
		return 0.2126 * r + 0.7152 * g + 0.0722 * b;
	};
	const ratio = (a, b) => (Math.max(luminance(a), luminance(b)) + 0.05) / (Math.min(luminance(a), luminance(b)) + 0.05);
	const behind = e => { const c = getComputedStyle(e).backgroundColor; return c === "rgba(0, 0, 0, 0)" ? behind(e.parentElement) : c; };`

// Contrast returns the contrast of two CSS colours.
func (b *Browser) Contrast(one, other string) float64 {
	b.t.Helper()
	return Eval[float64](b, `(() => {%s return ratio(%q, %q); })()`, contrastScript, one, other)
}

// Flaws opens all folded parts of the page. It returns the texts whose contrast is below 4.5, the words that
// are broken across lines, and a note if the page is wider than the window.
func (b *Browser) Flaws() []string {
	b.t.Helper()
	return Eval[[]string](b, `(() => {%s
		const flaws = new Set(), judged = new Map(), range = document.createRange();
		document.querySelectorAll("details").forEach(d => d.open = true);
		if (document.documentElement.scrollWidth > innerWidth) flaws.add("the page is " + document.documentElement.scrollWidth + " px wide");
		const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
		for (let text; text = texts.nextNode();) {
			const e = text.parentElement, style = getComputedStyle(e);
			if (!text.data.trim() || !e.checkVisibility()) continue;
			const colours = [e instanceof SVGElement ? style.fill : style.color, behind(e)];
			if (!judged.has(String(colours))) judged.set(String(colours), ratio(...colours));
			if (judged.get(String(colours)) < 4.5) flaws.add("contrast of " + colours.join(" on ") + " in " + e.tagName + "." + e.getAttribute("class"));
			for (const word of e.closest("code, pre") ? [] : text.data.matchAll(/\b[A-Za-z]{2,14}\b/g)) {
				range.setStart(text, word.index);
				range.setEnd(text, word.index + word[0].length);
				if (range.getClientRects().length > 1) flaws.add("the word " + word[0] + " is broken in " + e.tagName);
			}
		}
		return [...flaws];
	})()`, contrastScript)
}
