package txn

import (
	"cmp"
	"math"

	"github.com/torture-harness/torture/histories"
)

// bankMeasures collects the numbers that Bank has in Result.Stats.
type bankMeasures struct {
	lowest, highest int64
	errors          map[string]*bankErrors // by kind
	// totals has, for each node, the time and the total of each read whose total differs from
	// that of the node's previous read: the corners of a plot.
	totals map[string][][2]int64
}

// totalsMax limits the totals of one node.
const totalsMax = 1000

// bankErrors describes the anomalies of one kind. First, Last and Worst are reads.
type bankErrors struct {
	Count int `json:"count"`
	First int `json:"first"`
	Last  int `json:"last"`
	Worst int `json:"worst"`
	// Size says how bad the worst is: the deviation of a total, the sum of the debts, or a
	// number of accounts.
	Size float64 `json:"size"`
}

// deviation returns how much a sum differs from the total, as a share of the total. If the
// total is 0, it returns the difference itself.
func deviation(sum, total int64) float64 {
	return math.Abs(float64(sum)-float64(total)) / max(math.Abs(float64(total)), 1)
}

// total notes the sum of the balances that a read returned.
func (m *bankMeasures) total(h histories.History, read int, sum int64) {
	if m.totals == nil {
		m.totals, m.lowest, m.highest = map[string][][2]int64{}, sum, sum
	}
	m.lowest, m.highest = min(m.lowest, sum), max(m.highest, sum)
	node := cmp.Or(h.Node(read), "any")
	if points := m.totals[node]; len(points) == 0 || len(points) < totalsMax && points[len(points)-1][1] != sum {
		m.totals[node] = append(points, [2]int64{int64(h.Time(read)), sum})
	}
}

// anomaly notes an anomaly of a read. Reads must come in the order of the history.
func (m *bankMeasures) anomaly(kind string, read int, size float64) {
	if m.errors == nil {
		m.errors = map[string]*bankErrors{}
	}
	e := m.errors[kind]
	if e == nil {
		e = &bankErrors{First: read, Worst: read, Size: size}
		m.errors[kind] = e
	}
	if e.Count, e.Last = e.Count+1, read; size > e.Size {
		e.Worst, e.Size = read, size
	}
}

func (m *bankMeasures) report(stats map[string]any) {
	if m.totals != nil {
		stats["lowest-total"], stats["highest-total"] = m.lowest, m.highest
	}
	if m.errors == nil {
		return
	}
	first := histories.Never
	for _, e := range m.errors {
		first = min(first, e.First)
	}
	stats["errors"], stats["first-error"] = m.errors, first
	if m.errors["wrong-total"] != nil {
		stats["totals"] = m.totals
	}
}
