package compose

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// each returns format n times, with the numbers from 1 as the first argument and their predecessors
// as the second.
func each(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "%.0[1]s%.0[2]s"+format, fmt.Sprint(i+1), fmt.Sprint(i))
	}
	return b.String()
}

func TestExpansionIsBounded(t *testing.T) {
	short.Skip(t, "limits of size")
	const service, tooMany, tooLarge = "services:\n  a:\n    image: i\n", "the file expands to more than", "the file expands by more than"
	repeat := strings.Repeat
	long, tenfold := repeat("x", 100_000), "A0=xxxxxxxxxx\n"+each(10, "A%[1]s="+repeat("${A%[2]s}", 10)+"\n")
	big := "-- .env --\n" + strings.Join(strings.SplitAfter(tenfold, "\n")[:6], "") // A5 has a megabyte
	for name, c := range map[string]struct{ archive, want string }{
		".env":              {service + "-- .env --\n" + tenfold, ".env:7: " + tooLarge},
		"env_file":          {service + "    env_file: e\n-- e --\n# a='\nB=\"\nC=\\\"\"\n" + tenfold, "/e:10: " + tooLarge},
		"env_file of many":  {"services:\n" + each(9, "  s%[1]s: {image: i, env_file: e}\n") + big + "-- e --\nB=$A5\n", "/e:1: " + tooLarge},
		"defaults in .env":  {service + "-- .env --\n\nB=" + repeat("${A:-", 2000) + repeat("}", 2000), ".env:2: " + tooLarge},
		"alias of a string": {"x-s: &s " + long + "\n" + service + "    command: [" + repeat("*s,", 100) + "]\n", "compose.yaml:5: " + tooLarge},
		"alias of a key":    {"x-s: &s {? " + long + ": 1}\nx-t: [" + repeat("*s,", 100) + "]\n", "compose.yaml:2: " + tooLarge},
		"aliases of lists":  {"x-0: &a0 [1]\n" + each(9, "x-%[1]s: &a%[1]s ["+repeat("*a%[2]s,", 10)+"]\n"), "compose.yaml:6: " + tooMany},
		"merges":            {"x-0: &a0 {k: 1}\n" + each(9, "x-%[1]s: &a%[1]s {<<: ["+repeat("*a%[2]s,", 10)+"]}\n"), "compose.yaml:5: " + tooMany},
		"nested aliases":    {"x-0: &a0 1\n" + each(200, "x-%[1]s: &a%[1]s [*a%[2]s]\n"), "compose.yaml:101: lists and mappings are nested"},
		"nested defaults":   {service + "    user: " + repeat("${A:-", 2000) + repeat("}", 2000), "compose.yaml:4: " + tooLarge},
		"a large variable":  {service + "    user: " + repeat("$A5", 9) + "\n" + big, "compose.yaml:4: " + tooLarge},
		"a name alone":      {"services:\n" + each(9, "  s%[1]s: {image: i, environment: [A5]}\n") + big, "compose.yaml:9: " + tooLarge},
		"replicas":          {service + "    scale: 99\n    environment: [A5]\n" + big, "compose.yaml:2: the commands and variables of all nodes"},
		"name":              {service + "name: $A5\n" + big, "compose.yaml:4: the project's name"},
		"a long command":    {service + "    command: " + long, "compose.yaml:4: command is a string of 100000 bytes"},
		"ports":             {service + "    ports: [1-65535]\n", "compose.yaml:4: " + tooMany},
		"chain of extends":  {"services:\n  s0: {image: i}\n" + each(300, "  s%[1]s: {extends: s%[2]s}\n"), tooMany},
		"extended file": {
			service + "    extends: {file: b.yaml, service: b}\n" + big + "-- b.yaml --\nservices:\n  b: {}\n  c: {user: " + repeat("$A5", 9) + "}\n", "b.yaml:3: " + tooLarge,
		},
		"included file": {"include: [b.yaml]\n" + big + "-- b.yaml --\nservices:\n  c: {user: " + repeat("$A5", 9) + "}\n", "b.yaml:2: " + tooLarge},
		"its own .env":  {"include: [b/b.yaml]\n-- b/b.yaml --\n" + service + "-- b/.env --\n" + tenfold, ".env:7: " + tooLarge},
		"its own variables": {
			"include: [b.yaml, {path: b.yaml, env_file: e}]\n-- b.yaml --\nservices:\n  c: {user: " + repeat("$A5", 9) + "}\n" + strings.Replace(big, ".env", "e", 1), "b.yaml:2: " + tooLarge,
		},
		"repeated includes": {"include: [9.yaml]\n-- 0.yaml --\n" + service + each(9, "-- %[1]s.yaml --\ninclude: ["+repeat("%[2]s.yaml,", 10)+"]\n"), tooMany},
		"override file": {
			service + big + "-- flags --\n--compose .\n-- compose.override.yaml --\nservices:\n  a: {user: " + repeat("$A5", 9) + "}\n", "compose.override.yaml:2: " + tooLarge,
		},
		"services":      {"services:\n" + each(servicesMax+1, "  s%[1]s: {image: i}\n"), "compose.yaml:202: the file has more than 200 active services"},
		"bystanders":    {service + each(2, "  s%[1]s: {image: grafana, scale: 50}\n"), "compose.yaml:5: with service s2, the file has more than 99 jobs"},
		"nodes":         {"services:\n" + each(3, "  s%[1]s: {image: i, scale: 50}\n"), "compose.yaml:3: with service s2, the file has more than 99 nodes"},
		"a long list":   {"x-l: [" + repeat("1,", childrenMax+1) + "]", "compose.yaml:1: a list or mapping has 5001 elements"},
		"a longer list": {"\nx-l: [" + repeat("1,", marksMax) + "]", "compose.yaml:2: the file has more than 500000 lines, commas"},
		"a large cluster": {
			"x-n: &n {image: i, command: " + repeat("word ", 400) + ", environment: [" + each(30, "'V%[1]s=${V%[1]s:-1}',") + "]}\nservices:\n" + each(99, "  s%[1]s: *n\n"), `"name":"n99"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, c.archive, nil)
			expect(t, c.want)
		})
	}
}

func TestStatementsOfAnEnvFile(t *testing.T) {
	enter(t, `services: {a: {image: i, env_file: e}}
-- e --
# it's a comment: A="
export A=1 # one
B="two
C=\"$A\"" D='$A
\\'
FROM_SHELL
E: ${D}$A
`, nil)
	expect(t, `"env":["A=1","B=two\nC=\"1\"","D=$A\n\\\\","E=$A\n\\\\1","FROM_SHELL=shell"]`)
	enter(t, "services: {a: {image: i}}\n-- .env --\nA=\"\n\"\n\nB=${C:?say}\n", nil)
	expect(t, ".env:4: required variable C")
}
