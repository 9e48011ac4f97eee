package story

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// A policy returns the answer of a node to write number i, which is sent at i/20 seconds: "ok", "lost", "refused" or "timeout".
type policy func(node string, i int) string

// writesUnder returns a history with 10 s of writes to three nodes in turn, and a final read. fault has further lines for 3 s.
func writesUnder(t *testing.T, answer policy, fault string) histories.History {
	var text strings.Builder
	var kept []string
	for i := range 200 {
		if i == 60 {
			text.WriteString(fault)
		}
		for n, node := range []string{"n1", "n2", "n3"} {
			process, element, outcome := 3*i+n, 3*i+n, answer(node, i)
			end := map[string]string{"ok": "ok add %d", "lost": "ok add %d", "refused": "fail add %d not-leader", "timeout": "info add %d timeout"}[outcome]
			at := float64(i)/20 + float64(n)/100
			fmt.Fprintf(&text, "%.3f %d@%s invoke add %d\n%.3f %[2]d@%[3]s %[6]s\n", at, process, node, element, at+0.005, fmt.Sprintf(end, element))
			if outcome == "ok" {
				kept = append(kept, fmt.Sprint(element))
			}
		}
	}
	fmt.Fprintf(&text, "20 1000@n2 invoke read null final\n20.1 1000@n2 ok read [%s] final\n", strings.Join(kept, ","))
	return parse(t, text.String())
}

// roles returns the policy with a letter for each node and second: it accepts (A), loses (L), refuses (-) or times out (?).
func roles(n1, n2, n3 string) policy {
	return func(node string, i int) string {
		letters := map[string]string{"n1": n1, "n2": n2, "n3": n3}[node]
		return map[byte]string{'A': "ok", 'L': "lost", '-': "refused", '?': "timeout"}[letters[i/20]]
	}
}

func TestSeveralPrimariesNeedEvidence(t *testing.T) {
	const fault = "3 n3 info crash {\"kind\":\"kill\"}\n3 n3 info restart\n"
	const never = "----------"
	for name, c := range map[string]struct {
		answer      policy
		fault, want string
	}{
		"a requested failover": {roles("AAAALLL---", "----AAAAAA", never), "",
			"2 primaries between 4.055s and 6.955s: the old primary n1 acknowledged 59 writes and n2 acknowledged 58 writes. At the start of the run, only n1 "},
		"a split that lasts":       {roles("AAAALLLLLL", "----AAAAAA", never), fault, "2 primaries between 4.055s and 9.955s: the old primary n1 "},
		"a primary that wakes up":  {roles("AAA???LL--", "----AAAAAA", never), "", "2 primaries between 6.005s and 7.955s: the old primary n1 "},
		"a split before the load":  {roles("AAAAAAAAAA", "LLLL------", never), "", "the old primary n2 acknowledged 79 writes and n1 acknowledged 79 writes. At the end of the run, only n1 "},
		"three primaries":          {roles("AAAALLL---", "----AAAAAA", "-----LL---"), "", "3 primaries between 4.055s and 6.955s"},
		"the split with the loss":  {roles("AAA---AAAA", "--AAAALL--", never), "", "2 primaries between 6.015s and 7.965s: the old primary n2 "},
		"a clean failover":         {roles("AAAL------", "----AAAAAA", never), fault, ""},
		"failovers back and forth": {roles("AAL?A?A?A?", "---A?A?A?A", never), fault, ""},
		"nodes that forward":       {roles("AAAALLAAAA", "AAAAAAAAAA", "AAAAAAAAAA"), fault, ""},
		"an election among them":   {roles("AAAL--AAAA", "AAA---AAAA", "AAAAAAAAAA"), fault, ""},
		"one that starts slowly":   {roles("AAAALAAAAA", "--AAAAAAAA", "--AAAAAAAA"), "", ""},
		"one that gets stuck":      {roles("AAAALAAAAA", "AAAAAAA---", never), "", ""},
		"two masters, one replica": {roles("AAAALLAAAA", "AAAAAAAAAA", never), fault, ""},
		"shards that move": {func(node string, i int) string {
			if i < 60 || node == "n3" {
				return roles("AALAAAAAAA", never, never)(node, i)
			}
			return map[bool]string{true: "ok", false: "refused"}[i%8 < 5 == (node == "n1") || i%8 < 3]
		}, fault, ""},
	} {
		h := writesUnder(t, c.answer, c.fault)
		told := lines(Explain(Run{History: h, Foreign: true}, check(t, "set-full", nil, h).Anomalies))
		if !strings.Contains(told, "are missing in the end") || !strings.Contains(told, c.want) || c.want == "" && strings.Contains(told, "primar") {
			t.Errorf("%s: want %q, got\n%s", name, c.want, told)
		}
	}
}

func TestTheOnlyNodeWhoseWritesAreLostIsNamed(t *testing.T) {
	const all = "AAAAAAAAAA"
	for want, answer := range map[string][]policy{
		"Only writes that n2 acknowledged are affected, from 2.015s to 5.965s.": {roles(all, "AALAALAAAA", all)},
		"": {roles("AALAAAAAAA", "AALAAAAAAA", all), roles("AALAAAAAAA", "----------", "----------")},
	} {
		for _, answer := range answer {
			h := writesUnder(t, answer, "")
			told := lines(Explain(Run{History: h, Foreign: true}, check(t, "set-full", nil, h).Anomalies))
			if !strings.Contains(told, want) || want == "" && strings.Contains(told, "Only writes") {
				t.Errorf("want %q, got\n%s", want, told)
			}
		}
	}
}
