package compose

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// offers match each flag in the notices below the table. The group only has all services that then take
// clients, and the group entry has the first of them.
var offers = []*regexp.Regexp{
	regexp.MustCompile(`For only (?P<only>.+?), pass (?P<flag>--treat \S+?)(?:\. |$)`),
	regexp.MustCompile(`^Only (?P<only>\S+) declares .*, pass (?P<flag>--treat \S+)$`),
	regexp.MustCompile(`(?:For another one .*|one of them instead), pass (?P<flag>--treat (?P<entry>\S+)=node)$`),
	regexp.MustCompile(`\. If [^.]*, pass (?P<flag>--(?:treat|port) \S+)$`),
}

// checkOffers tries each flag that a notice about the working directory's project offers.
func checkOffers(t *testing.T) {
	p, _ := load(t) // the golden file has its mistakes
	flags, _ := os.ReadFile("flags")
	for _, notice := range p.Advice {
		tried := 0
		for _, offer := range offers {
			for _, m := range offer.FindAllStringSubmatch(notice, -1) {
				groups := map[string]string{}
				for i, name := range offer.SubexpNames() {
					groups[name] = m[i]
				}
				must(t, os.WriteFile("flags", fmt.Appendf(nil, "%s%s\n", flags, groups["flag"]), 0o644))
				checkOffer(t, notice, groups["flag"], groups["only"], groups["entry"])
				tried++
			}
		}
		if want := strings.Count(strings.ToLower(notice), "pass --"); tried != want || want == 0 && strings.Contains(notice, "--") {
			t.Errorf("offers has no pattern for each flag of %q", notice)
		}
	}
}

// checkOffer verifies that a flag, which load already gets, does what its notice says, and ends that doubt.
func checkOffer(t *testing.T, notice, flag, only, entry string) {
	p, err := load(t)
	must(t, err)
	must(t, p.System.Validate())
	if slices.Contains(p.Advice, notice) {
		t.Errorf("with %s, the notice stays: %s", flag, notice)
	}
	kinds, ports, serving := map[string]treat.Kind{}, map[string]uint16{}, []string(nil)
	service := func(n system.Node) string { return cmp.Or(n.Service, n.Role) }
	for _, n := range p.System.Jobs {
		kinds[service(n)] = treat.Job
	}
	for _, n := range p.System.Bystanders {
		kinds[service(n)] = treat.Bystander
	}
	for _, n := range p.System.Nodes {
		kinds[service(n)], ports[service(n)] = treat.Internal, n.Port
		if !n.Internal {
			kinds[service(n)], ports[""], serving = treat.Node, n.Port, append(serving, service(n))
		}
		if n.ReadOnly {
			kinds[service(n)] = treat.ReadOnly
		}
	}
	if got := strings.Join(slices.Compact(serving), ", "); only != "" && got != only || entry != "" && !strings.HasPrefix(got+",", entry+",") {
		t.Errorf("with %s, the clients go to %s, want %s", flag, got, only+entry)
	}
	name, values, _ := strings.Cut(flag, " ")
	for value := range strings.SplitSeq(values, ",") {
		of, want, named := strings.Cut(value, "=")
		if !named {
			of, want = "", value
		}
		got := string(cmp.Or(kinds[of], treat.Off))
		if name == "--port" {
			got = fmt.Sprint(ports[of])
		}
		if got != want {
			t.Errorf("with %s, %s has %s", flag, cmp.Or(of, "the entry"), got)
		}
	}
}
