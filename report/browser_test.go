package report

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/browser"
)

// stored writes the page of a run to a file, and returns its address.
func stored(t testing.TB, in Input) string {
	path := filepath.Join(t.TempDir(), "report.html")
	if err := os.WriteFile(path, []byte(render(t, "browser", in)), 0o666); err != nil {
		t.Fatal(err)
	}
	return "file://" + path
}

// open opens a page, and waits for its explorer. The page must cause no error, and request only itself.
func open(t testing.TB, b *browser.Browser, address string) {
	t.Helper()
	b.Open(address)
	b.Await(`document.getElementById("count").textContent`)
	if len(b.Errors) > 0 || len(b.Requests) != 1 {
		t.Fatalf("errors %q, requests %q", b.Errors, b.Requests)
	}
}

// settled waits until the explorer has drawn its state, and has written it to the address.
func settled(b *browser.Browser) { b.Await(`!frameDue && location.hash === addressOfState()`) }

// TestBrowser has one browser for all of its parts, since a start takes seconds.
func TestBrowser(t *testing.T) {
	b := browser.Start(t)
	for _, part := range []struct {
		name string
		test func(*testing.T, *browser.Browser)
	}{
		{"looks", testLooks}, {"odd histories", testOddPages}, {"every call", testEveryCall}, {"links", testLinks}, {"address", testAddress},
		{"search", testSearch}, {"keyboard", testKeyboard}, {"pointers", testPointers}, {"hostile texts", testHostileTexts}, {"colours", testColours},
		{"names", testNames}, {"common names", testCommonNames}, {"keys of transactions", testTransactionKeys}, {"messages", testMessages},
		{"link of a kind", testLinkOfAKind}, {"scales", testScales}, {"selected fault", testSelectedFault}, {"copy button", testCopyButton},
		{"labels", testLabels},
	} {
		t.Run(part.name, func(t *testing.T) {
			b.In(t).Screen(1280, 800, "light")
			part.test(t, b)
			if len(b.Errors) > 0 {
				t.Errorf("errors: %q", b.Errors)
			}
		})
	}
}

// testLooks opens each verdict and each type of drawing, on a desktop in one theme, and on a phone in the other.
func testLooks(t *testing.T, b *browser.Browser) {
	unknown := synthetic(t, 200)
	unknown.Result.Verdict, unknown.Result.Why, unknown.Error = checker.Unknown, "the run was interrupted", "the disk is full"
	inputs := []Input{synthetic(t, 200), broken(t, 200), vacuousRun(t), unknown, cycleRun(t), chainRun(t), tracedRun(t), crashedRun(t)}
	for i, in := range inputs {
		address := stored(t, in)
		for j, width := range []int{1280, 390} {
			theme := []string{"light", "dark"}[(i+j)%2]
			b.Screen(width, 800, theme)
			open(t, b, address)
			outside := browser.Eval[[]string](b, `[...document.querySelectorAll(".drawing text")].filter(e => { const r = e.getBBox(); return r.x < -1 || r.x + r.width > %d; }).map(e => e.textContent)`, drawingWidth+1)
			if flaws := append(b.Flaws(), outside...); len(flaws) > 0 {
				t.Errorf("page %d, %d px, %s: %q", i, width, theme, flaws)
			}
		}
	}
}

func testOddPages(t *testing.T, b *browser.Browser) {
	open(t, b, stored(t, Input{}))
	for seed := range uint64(6) {
		open(t, b, stored(t, odd(rand.New(rand.NewPCG(seed, 0))))+"#anomaly=1&op=3&t=x&line=-4")
		b.Press("ArrowDown", "Enter", "+", "ArrowRight", "0", "ArrowUp")
		settled(b)
	}
}

// testEveryCall compares the decoded events with the history.
func testEveryCall(t *testing.T, b *browser.Browser) {
	in := broken(t, 30_000)
	open(t, b, stored(t, in))
	got := browser.Eval[[]string](b, `[...events.kind.keys()].filter(i => events.kind[i] < RECORD).map(i =>
		[events.op[i], events.end[i], events.time[i], KINDS[events.kind[i]], ...["process", "node", "f", "key", "value", "result", "error"].map(c => textOf(events[c], i))].join("|"))`)
	var want []string
	for _, c := range in.History.Calls() {
		outcome, end := "open", c.Invoke
		if in.History.Pair(c.Invoke.Index) >= 0 {
			outcome, end = c.Complete.Type.String(), c.Complete
		}
		op := c.Invoke
		want = append(want, fmt.Sprintf("%d|%d|%d|%s|%s|%s|%s|%s|%s|%s|%s", op.Index, end.Index, op.Time/1000, outcome, op.Process, op.Node, op.F, value(op.Key, 99), op.Value, c.Complete.Value, end.Error))
	}
	if len(got) != len(want) {
		t.Fatalf("%d calls, want %d", len(got), len(want))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Fatalf("call %s, want %s", got[i], want[i])
		}
	}
}

// inView checks that the explorer is on the screen, and that its window has all ops of the anomaly.
func inView(t *testing.T, b *browser.Browser, h histories.History, a checker.Anomaly) {
	t.Helper()
	window := browser.Eval[[2]histories.Time](b, `[state.from, state.to].map(t => Math.round(t * 1000))`)
	for _, op := range a.Ops {
		if h.Time(op) < window[0] || h.Time(op) > window[1] {
			t.Errorf("%s: op %d at %v is outside of %v", a.Kind, op, h.Time(op), window)
		}
	}
	if whole := h.Time(h.Len() - 1); window[1]-window[0] > whole*3/4 {
		t.Errorf("%s: the window %v is not near the anomaly", a.Kind, window)
	}
}

func testLinks(t *testing.T, b *browser.Browser) {
	in := broken(t, 5000)
	open(t, b, stored(t, in))
	inView(t, b, in.History, in.Result.Anomalies[0])
	if browser.Eval[int](b, `scrollY`) != 0 {
		t.Error("the page does not open at its explanation")
	}
	b.Click(`document.querySelectorAll(".anomaly summary")[1]`)
	for _, i := range []int{1, 1, 0} { // the second click leads to the present address
		b.Click(`document.querySelectorAll("a.show")[%d]`, i)
		b.Await(`state.anomaly === %d && Math.abs(byId("explorer").getBoundingClientRect().top) < 1`, i+1)
		inView(t, b, in.History, in.Result.Anomalies[i])
	}
	op := in.Result.Anomalies[0].Ops[1]
	b.Click(`document.querySelector('a[href$="op=%d"]')`, op)
	b.Await(`document.querySelectorAll("#details dt")[1].textContent === "op %d"`, op)
	inView(t, b, in.History, in.Result.Anomalies[0])
}

func testLinkOfAKind(t *testing.T, b *browser.Browser) {
	in := broken(t, 500)
	kind := in.Result.Anomalies[1].Kind
	open(t, b, stored(t, in)+"#kind-"+kind)
	b.Await(`(e => e.open && e.getBoundingClientRect().top >= -1 && e.getBoundingClientRect().top < innerHeight)(byId(%q))`, "kind-"+kind)
}

// shown is all that the explorer shows.
const shown = `[canvas.toDataURL(), byId("count").textContent, byId("details").textContent, byId("list").innerHTML, byId("search").value].join("\n")`

func testAddress(t *testing.T, b *browser.Browser) {
	address := stored(t, broken(t, 2000))
	open(t, b, address+"#t=20-21&anomaly=1")
	b.Press("/")
	b.Press(strings.Split("f:read >2ms", "")...)
	for _, keys := range [][]string{{"Enter", "ArrowDown", "-"}, {"Escape", "ArrowRight"}} {
		b.Press(keys...)
		settled(b)
		before, link := browser.Eval[string](b, shown), browser.Eval[string](b, `location.href`)
		if open(t, b, link); browser.Eval[string](b, shown) != before || !strings.Contains(link, "q=f:read+%3E2ms") {
			t.Errorf("%s shows something else", link)
		}
	}
}

func testSearch(t *testing.T, b *browser.Browser) {
	in := broken(t, 2000)
	address := stored(t, in)
	for query, matches := range map[string]func(histories.Call) bool{
		"key:k2+type:info,open": func(c histories.Call) bool {
			return string(c.Invoke.Key) == `"k2"` && c.Complete.Type == histories.Info
		},
		"f:cas,write+node:N1": func(c histories.Call) bool { return c.Invoke.F != "read" && c.Invoke.Node == "n1" },
		"process:3+>100ms+type:ok": func(c histories.Call) bool {
			return c.Invoke.Process == 3 && c.Complete.Type == histories.OK && c.Complete.Time.Duration()-c.Invoke.Time.Duration() > 100*time.Millisecond
		},
		"mism": func(c histories.Call) bool { return c.Complete.Error == "mismatch" },
	} {
		open(t, b, address+"#q="+query)
		want := len(slices.DeleteFunc(in.History.Calls(), func(c histories.Call) bool { return !matches(c) }))
		if got := browser.Eval[string](b, `byId("count").textContent`); want == 0 || !strings.HasPrefix(got, number(want)+" of ") {
			t.Errorf("%s: %s, want %d", query, got, want)
		}
	}
}

// testTransactionKeys searches keys that also occur as values, and as parts of other keys.
func testTransactionKeys(t *testing.T, b *browser.Browser) {
	long := "[" + strings.Repeat(`["r","a",null],`, pageValue/10) + `["w","user:7",10]]`
	address := stored(t, runOf(t, checker.Anomaly{}, slices.Concat(
		call(0, "n1", "txn", `[["append",1,10]]`, ""),
		call(1, "n1", "txn", `[["r",100,null],["r",10,null]]`, `[["r",100,[1]],["r",10,[]]]`),
		call(2, "n1", "txn", long, ""),
		call(3, "n1", "poll", `[["poll"]]`, `[["poll",{"10":[[0,1]]}]]`),
		call(4, "n1", "scan", "", `[["r",10]]`))...))
	for query, want := range map[string]string{"key:10": "1 3", "key:1": "0", "key:1,100": "0 1", "key:10+key:100": "1", "key:user:7": "2", "key:r": ""} {
		open(t, b, address+"#q="+query)
		if got := browser.Eval[string](b, `[...byId("list").rows].map(row => row.cells[2].textContent).join(" ")`); got != want {
			t.Errorf("%s finds the processes %q, want %q", query, got, want)
		}
	}
}

func testKeyboard(t *testing.T, b *browser.Browser) {
	in := broken(t, 2000)
	open(t, b, stored(t, in))
	for tabs := 0; !browser.Eval[bool](b, `document.activeElement === canvas`); tabs++ {
		if b.Press("Tab"); tabs > 30 {
			t.Fatal("Tab does not reach the explorer")
		}
	}
	type view struct {
		From, To float64
		Selected int
	}
	press := func(keys ...string) view {
		b.Press(keys...)
		return browser.Eval[view](b, `({from: state.from, to: state.to, selected: state.selected})`)
	}
	start := press()
	if v := press("+", "+"); math.Abs(4*(v.To-v.From)-(start.To-start.From)) > 1 {
		t.Errorf("+ leads from %v to %v", start, v)
	} else if right := press("ArrowRight"); right.From <= v.From || math.Abs(press("ArrowLeft").From-v.From) > 1 {
		t.Errorf("the arrows lead from %v to %v", v, right)
	}
	if v := press("ArrowDown", "ArrowDown", "ArrowUp"); v.Selected != start.Selected+1 {
		t.Errorf("event %d is selected after %d", v.Selected, start.Selected)
	}
	if v := press("0"); v.From > 0 || v.To < 60e6 {
		t.Errorf("0 shows %v", v)
	}
	press("/", "c", "r", "a", "s", "h", "Enter")
	b.Await(`/crash.*kill-\d.*down kill/.test(byId("details").textContent)`)
	b.Press("Tab")
	b.Await(`document.activeElement !== canvas`)
}

func testPointers(t *testing.T, b *browser.Browser) {
	in := broken(t, 2000)
	op := in.Result.Anomalies[0].Ops[0]
	open(t, b, stored(t, in)+fmt.Sprint("#op=", op))
	b.Press("Escape", "-")
	at := browser.Eval[[2]float64](b, `(i => { const r = canvas.getBoundingClientRect(); return [r.x + xOf(events.time[i] + events.took[i] / 2), r.y + rowOf(i)[0] + 5]; })(eventOf(%d))`, op)
	b.Drag(at[0], at[1], 100)
	b.Await(`state.selected < 0`)
	b.Drag(at[0]+100, at[1], 0)
	b.Await(`/op %d\D.*invokedop %d\D/.test(byId("details").textContent)`, in.History.Pair(op), op)

	width := browser.Eval[float64](b, `state.to - state.from`)
	for i, kind := range []string{"touchStart", "touchMove", "touchMove"} {
		spread := 50 * float64(i+1)
		b.Call("Input.dispatchTouchEvent", map[string]any{"type": kind, "touchPoints": []map[string]any{{"id": 1, "x": 600 - spread, "y": at[1]}, {"id": 2, "x": 600 + spread, "y": at[1]}}}, nil)
	}
	b.Call("Input.dispatchTouchEvent", map[string]any{"type": "touchEnd", "touchPoints": []any{}}, nil)
	b.Await(`state.to - state.from < %f`, width*0.8)
}

// testScales opens a call of 10µs, in a run with a call of a second and a recovery.
func testScales(t *testing.T, b *browser.Browser) {
	ops := slices.Concat(call(0, "n1", "write", "7", ""), call(1, "n1", "write", "8", ""), call(0, "n1", "read", "", "8"))
	for i, at := range []time.Duration{0, 10 * time.Microsecond, time.Second, 2 * time.Second, 12 * time.Second, 12*time.Second + time.Millisecond} {
		ops[i].Time, ops[i].Final = histories.Time(at), i >= 4
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	open(t, b, stored(t, Input{History: h})+"#op=1")
	if width := browser.Eval[float64](b, `state.to - state.from`); width < 5000 {
		t.Errorf("the window has %.0fµs", width)
	}
	if texts := strings.Join(painted(b), "|"); !strings.Contains(texts, "|1 in ") || strings.Contains(texts, "/s") {
		t.Errorf("one call has a rate: %s", texts)
	}
	b.Press("0")
	if texts := strings.Join(painted(b), "|"); !strings.Contains(texts, "|1s|100ms|10ms|1ms|100µs|10µs|recovery: no calls") {
		t.Errorf("a decade or the recovery has no label: %s", texts)
	}
}

// testSelectedFault selects a fault on a screen that is lower than the lanes.
func testSelectedFault(t *testing.T, b *browser.Browser) {
	b.Screen(1280, 300, "light")
	open(t, b, stored(t, staleRun(t))+"#op=1")
	wantTexts(t, b, map[string]string{
		"#details dd": "partition-1: n1 cannot hear n2, n3; n2 cannot hear n1; n3 cannot hear n1|", "#list code": "partition-1 was verified|",
	})
	if !browser.Eval[bool](b, `canvas.getBoundingClientRect().bottom > innerHeight && byId("details").getBoundingClientRect().bottom <= innerHeight + 1`) {
		t.Error("the details are below the screen")
	}
}

func testHostileTexts(t *testing.T, b *browser.Browser) {
	open(t, b, stored(t, hostileRun(t))+"#op=0&q=<img+src=x")
	b.Press("ArrowDown", "ArrowDown", "ArrowUp")
	settled(b)
	if browser.Eval[int](b, `document.querySelectorAll("img, b:not(summary > b, p > b, .no), script, [onerror], a[href^=javascript]").length`) != 2 {
		t.Error("a text has become markup")
	}
	b.Await(`byId("list").textContent.includes("<img src=x") && byId("details").textContent.includes("</script>")`)
}

// testColours checks that the colour of each kind and role is its own, and stands out in both themes.
func testColours(t *testing.T, b *browser.Browser) {
	for _, theme := range []string{"light", "dark"} {
		b.Screen(1280, 800, theme)
		open(t, b, stored(t, Input{}))
		for prefix, count := range map[string]int{"k": len(colouredKinds), "r": roleColours} {
			seen := map[string]bool{"": true}
			for i := range count {
				c := browser.Eval[string](b, `colour("%s%d")`, prefix, i)
				if ratio := b.Contrast(c, browser.Eval[string](b, `colour("paper")`)); seen[c] || ratio < 3 {
					t.Errorf("%s: --%s%d is %q, with a contrast of %.1f", theme, prefix, i, c, ratio)
				}
				seen[c] = true
			}
		}
		for _, name := range []string{"ok", "fail", "info", "open"} { // bars have labels
			if ratio := b.Contrast(browser.Eval[string](b, `colour(%q)`, name), browser.Eval[string](b, `colour("on")`)); ratio < 4.5 {
				t.Errorf("%s: labels on %s have a contrast of %.1f", theme, name, ratio)
			}
		}
	}
}

// BenchmarkBrowser measures the size of a page, and the time from its request until the explorer is drawn.
// It also reports the times to write the page, and to draw the whole run again.
func BenchmarkBrowser(b *testing.B) {
	chromium := browser.Start(b)
	for _, calls := range []int{150_000, 1_000_000} {
		b.Run(fmt.Sprint(calls), func(b *testing.B) {
			in, tab := dense(b, calls), chromium.In(b)
			began := time.Now()
			address := stored(b, in)
			written := time.Since(began)
			for b.Loop() {
				open(b, tab, address)
			}
			info, _ := os.Stat(strings.TrimPrefix(address, "file://"))
			b.ReportMetric(float64(len(in.History.Calls())), "calls")
			b.ReportMetric(float64(info.Size())/1e6, "MB")
			b.ReportMetric(written.Seconds(), "write-s")
			b.ReportMetric(browser.Eval[float64](tab, `(() => { actions["0"](); draw(); const began = performance.now(); draw(); return performance.now() - began; })()`), "frame-ms")
		})
	}
}

// dense returns a run like that of a register in the simulator, with exactly that many calls. Each write has a new value.
func dense(t testing.TB, calls int) Input {
	r := rand.New(rand.NewPCG(1, 2))
	var b histories.Builder
	var open [10]histories.Op
	var latest [5]int
	now := histories.Time(0)
	for invoked, completed := 0, 0; completed < calls; {
		client := r.IntN(len(open))
		op := &open[client]
		now = now.Add(time.Duration(r.ExpFloat64() * float64(300*time.Microsecond)))
		switch key := r.IntN(len(latest)); {
		case op.Type == histories.Invoke:
			if op.Type, completed = histories.OK, completed+1; op.F == "read" {
				op.Value = histories.Encode(latest[op.Key[2]-'0'])
			}
		case invoked == calls:
			continue
		default:
			*op = histories.Op{Process: histories.Process(client), Type: histories.Invoke, F: "read", Key: fmt.Appendf(nil, `"k%d"`, key), Node: fmt.Sprint("n", client%5+1)}
			if invoked++; r.IntN(2) == 0 {
				op.F, op.Value, latest[key] = "write", histories.Encode(invoked), invoked
			}
		}
		op.Time = now
		if err := b.Add(*op); err != nil {
			t.Fatal(err)
		}
	}
	return Input{History: b.History(), Result: checker.Result{Verdict: checker.Valid}}
}
