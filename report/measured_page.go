package report

import (
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/targets"
)

var measuredPage = template.Must(template.New("measured.html").ParseFS(assets, "measured.html"))

// measuredAbout states the conditions under which the figures were measured.
const measuredAbout = `All runs are simulated, in virtual time, so repeating them gives the same figures. A node takes 100 µs for each message,
request or timer, one at a time and whatever its size, and 1 ms for each sync of its disk. Links are those of a quiet rack,
unless a table says otherwise. Only valid runs have figures. A percentage in parentheses is a percentile: (99 %) is p99.`

// measuredView is the data of one measure in measured.html.
type measuredView struct {
	targets.Measured
	Class, Conclusion string
	Rows              [][]string
	Plots             []template.HTML
}

// MeasuredHTML writes measures as an HTML page. The page loads no other files.
func MeasuredHTML(w io.Writer, all []targets.Measured) error {
	page := struct {
		Policy, About string
		CSS           template.CSS
		Measures      []measuredView
	}{
		Policy: fmt.Sprintf("default-src 'none'; style-src '%s'; base-uri 'none'; form-action 'none'", digestOf(styles)),
		About:  measuredAbout, CSS: template.CSS(styles),
	}
	for _, m := range all {
		v := measuredView{Measured: m, Class: "unknown", Conclusion: conclusion(m)}
		if m.Finding != nil {
			v.Class = map[bool]string{true: "valid", false: "invalid"}[m.Finding.Holds]
		}
		for _, r := range m.Runs {
			v.Rows = append(v.Rows, append([]string{r.At}, cells(r)...))
		}
		if m.Verdict == checker.Valid {
			for i := range m.Columns {
				v.Plots = append(v.Plots, plot(m, i))
			}
		}
		page.Measures = append(page.Measures, v)
	}
	return measuredPage.Execute(w, page)
}

// Sizes within a plot, in units of the SVG.
const (
	plotWidth  = 420
	plotHeight = 150
	plotLeft   = 56
	plotTop    = 24
)

// plot returns a diagram of one column of figures. It is a line if the runs differ by a
// number, such as the size of the cluster, else bars.
func plot(m targets.Measured, column int) template.HTML {
	t := m.Table()
	xs, numbers := t.X()
	end := 0.0
	if !numbers {
		for i := range t.At {
			xs = append(xs, float64(i)+0.5)
		}
		end = 0.5
	}
	end += slices.Max(xs)
	top := 0.0
	for _, row := range t.Rows {
		if y := row[column]; y.Known() {
			top = max(top, float64(y))
		}
	}
	px := func(x float64) float64 { return plotLeft + x/end*(plotWidth-plotLeft-20) }
	py := func(y float64) float64 { return plotTop + plotHeight*(1-y/max(top*1.05, 1e-12)) }

	var b, line strings.Builder
	name := template.HTMLEscapeString(m.Columns[column])
	fmt.Fprintf(&b, `<svg viewBox="0 0 %d %d" role="img" aria-label="%s"><text x="%d" y="14">%s</text>`, plotWidth, plotTop+plotHeight+24, name, plotLeft, name)
	for _, y := range niceTicks(top, 4) {
		fmt.Fprintf(&b, `<path class="grid" d="M%d %.1fH%d"/><text x="%d" y="%.1f" text-anchor="end">%s</text>`, plotLeft, py(y), plotWidth-12, plotLeft-6, py(y)+4, targets.Figure(y))
	}
	for i, row := range t.Rows {
		x := px(xs[i])
		fmt.Fprintf(&b, `<text x="%.1f" y="%d" text-anchor="middle">%s</text>`, x, plotTop+plotHeight+17, template.HTMLEscapeString(t.At[i]))
		switch y := py(float64(row[column])); {
		case !row[column].Known():
		case !numbers:
			fmt.Fprintf(&b, `<rect class="point" x="%.1f" y="%.1f" width="24" height="%.1f"/>`, x-12, y, py(0)-y)
		default:
			fmt.Fprintf(&b, `<circle class="point" cx="%.1f" cy="%.1f" r="3"/>`, x, y)
			fmt.Fprintf(&line, "L%.1f %.1f", x, y)
		}
	}
	if line.Len() > 0 {
		fmt.Fprintf(&b, `<path class="line rate ok" d="M%s"/>`, line.String()[1:])
	}
	fmt.Fprintf(&b, `<path class="axis" d="M%d %dV%dH%d"/></svg>`, plotLeft, plotTop, plotTop+plotHeight, plotWidth-12)
	return template.HTML(b.String())
}

// niceTicks returns about n round numbers from 0 to end.
func niceTicks(end float64, n int) []float64 {
	if end <= 0 || math.IsInf(end, 0) || math.IsNaN(end) {
		return []float64{0}
	}
	unit := math.Pow(10, math.Floor(math.Log10(end/float64(n))))
	for _, m := range []float64{1, 2, 5, 10} {
		if end/(unit*m) <= float64(n) {
			unit *= m
			break
		}
	}
	var ticks []float64
	for i := 0; float64(i)*unit <= end*1.0001; i++ {
		ticks = append(ticks, math.Round(float64(i)*unit*1e9)/1e9)
	}
	return ticks
}
