package docs

import (
	"cmp"
	"go/ast"
	"go/types"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The packages that declare the objects of results.md.
const (
	conductDir  = "internal/results/conduct"
	downtimeDir = "internal/checker/downtime"
	failoverDir = "internal/checker/failover"
	huntDir     = "internal/hunt"
	huntsDir    = "internal/hunt/hunts"
)

func writeResults(t *testing.T, p *page) {
	p.intro("Results in JSON", `This page lists the fields of results. Durations are in nanoseconds. Most fields are absent if they are empty, 0 or false.
An op is the number of an event in the history. Do not parse sentences, since their wording may change.`)
	fields := func(dir, name string) []row { return structIn(t, dir, name).rows() }
	section := func(heading, text string, rows ...[]row) {
		p.text("%s\n\n%s", heading, backticks(text))
		all := slices.Concat(rows...)
		for _, r := range all {
			if r[1] == "" {
				t.Errorf("%s: the field %s needs a comment that names only fields of its struct", heading, r[0])
			}
		}
		p.table(row{"Field", "Meaning"}, all)
	}
	section("## A run", `'result.json' has this object, and 'torture run --json' prints it. **'anomalies', 'why' and 'reasons' are under 'result'**, as in
'jq .result.anomalies result.json'. With '--json', 'shrink' adds 'shrinking', an [examination](#examination).`, fields(conductDir, "Outcome"))
	section("### result", "Each element of 'parts' has these fields too.",
		fields("checker", "Result"), under("reasons[]", fields("internal/checker/reason", "Reason")))
	section("### Anomalies", "These are the elements of 'result.anomalies' and 'result.permitted'. [Facts](facts.md) have a page of their own.", fields("checker", "Anomaly"))
	section("### Outages", "These are the elements of 'result.stats.outages'.", fields(downtimeDir, "Outage"))
	section("### Stages", "In a run with an upgrade, the part 'deployment' has these elements in 'stats.stages'.", fields(downtimeDir, "Stage"))
	section("### Failover", "'result.stats.failover' describes the servers of a database.", fields(failoverDir, "Summary"),
		under("loss", fields(failoverDir, "Loss")), under("replicas[]", fields(failoverDir, "Copy")))
	section("## run.json", "This file has the settings of a run. A result repeats them as 'manifest'.", fields("histories/store", "Manifest"))
	section("## A hunt", "'hunt' and 'merge' print this object with '--json'.", fields(huntDir, "Tally"), fields(huntsDir, "Result"),
		under("by-fault[]", fields(huntDir, "FaultTally")), under("outages.KIND", fields(huntDir, "OutageTally")),
		under("reached", fields("internal/histories/reach", "Counts")), under("never-ran[]", fields(huntsDir, "Fault")),
		under("declare", fields(huntsDir, "Declaration")), under("shortfall", fields(huntsDir, "Shortfall")))
	section("### Finds", "These are the elements of 'groups'.",
		completed(fields(huntsDir, "Group"), fields(huntDir, "Symptom")))
	section("### Examination", `The 'examination' of a find describes the smallest schedule of faults that has failed in a replay. A frequency has the form '{"failed":2,"replays":3}'.`,
		fields(huntsDir, "Examination"))
	p.text("## The record of a shard\n\n%s", backticks(`'shard-I-of-N-TIME.json' is the input of 'merge'. Its field 'tally' has the counts of [a hunt](#a-hunt). Its field 'verdicts' has a letter for each seed:
'v' valid, 'i' invalid, 'k' known, 'o' vacuous, 'u' unknown, 'f' failed, '-' no verdict.`))
}

// under returns the rows of an object that is the value of the field at path.
func under(path string, rows []row) (all []row) {
	for _, r := range rows {
		all = append(all, row{code(path + "." + strings.Trim(r[0], "`")), r[1]})
	}
	return all
}

// completed gives each row without a meaning that of the same field in others.
func completed(rows, others []row) []row {
	for _, r := range rows {
		i := slices.IndexFunc(others, func(other row) bool { return other[0] == r[0] })
		if i >= 0 {
			r[1] = cmp.Or(r[1], others[i][1])
		}
	}
	return rows
}

// A jsonField is a field of a struct that JSON shows.
type jsonField struct{ goName, name, comment string }

// A jsonObject has the fields of a struct.
type jsonObject []jsonField

// structIn returns the object of a struct in the package of dir.
func structIn(t *testing.T, dir, name string) jsonObject {
	structs := map[string]*ast.StructType{}
	for _, file := range filesOf(t, "../"+dir) {
		for n := range ast.Preorder(file) {
			if spec, ok := n.(*ast.TypeSpec); ok {
				structs[spec.Name.Name], _ = spec.Type.(*ast.StructType)
			}
		}
	}
	if structs[name] == nil {
		t.Fatalf("%s does not declare the struct %s", dir, name)
	}
	return objectOf(name, structs)
}

// objectOf returns the fields of a struct, with those of the structs of its package that it embeds.
func objectOf(name string, structs map[string]*ast.StructType) (o jsonObject) {
	if structs[name] == nil {
		return nil
	}
	for _, f := range structs[name].Fields.List {
		if f.Names == nil {
			o = append(o, objectOf(types.ExprString(f.Type), structs)...)
		}
		if f.Names == nil || f.Tag == nil {
			continue
		}
		key, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("json"), ",")
		if key != "-" {
			o = append(o, jsonField{f.Names[0].Name, key, oneLine(cmp.Or(f.Comment.Text(), f.Doc.Text()))})
		}
	}
	return o
}

func (o jsonObject) rows() (all []row) {
	for _, f := range o {
		all = append(all, row{code(f.name), o.meaning(f)})
	}
	return all
}

var (
	// clause matches a sentence, or its part up to a semicolon.
	clause = regexp.MustCompile(`.+?(?:[.;] |$)`)
	// capitalized matches a word that may be a name in Go, with its package.
	capitalized = regexp.MustCompile(`\b(?:\w+\.)?[A-Z][a-z]\w*(?:\.[A-Z]\w*)?`)
	// onlyForGo matches what only a reader of the code can follow: a qualified name, one in mixed caps, or a file.
	onlyForGo = regexp.MustCompile(`\w\.[A-Z]|\b[A-Z][a-z]+[A-Z]|\bsee [A-Z]|\bfunction [A-Z]|\.md\b`)
	// inJSON replaces the words of Go for a missing value, and drops the unit that all durations have.
	inJSON = strings.NewReplacer("nil", "absent", `is ""`, "is absent", `"":`, "absent:", `, or ""`, "", `, else ""`, "", ", in ns", "", ", ns", "")
)

// meaning returns the comment of f for a reader of JSON. It has the fields' names in JSON, and lacks the clauses about other names in Go.
func (o jsonObject) meaning(f jsonField) string {
	subject := regexp.MustCompile(`^` + f.goName + ` ((is|are|has|have|means that) )?`)
	var kept string
	for _, c := range clause.FindAllString(inJSON.Replace(subject.ReplaceAllString(f.comment, "")), -1) {
		c = capitalized.ReplaceAllStringFunc(inline(c), o.nameInJSON)
		if !onlyForGo.MatchString(c) {
			kept += c
		} else if strings.HasSuffix(kept, "; ") && strings.HasSuffix(c, ". ") { // c has ended the sentence
			kept = strings.TrimSuffix(kept, "; ") + ". "
		}
	}
	return strings.TrimRight(kept, ".; ")
}

// nameInJSON returns the name of a field as code, or word itself if o has no such field.
func (o jsonObject) nameInJSON(word string) string {
	i := slices.IndexFunc(o, func(f jsonField) bool { return f.goName == word })
	if i < 0 {
		return word
	}
	return code(o[i].name)
}

func TestMeaningIsForReadersOfJSON(t *testing.T) {
	o := jsonObject{{goName: "TimeLimit", name: "time-limit"}}
	for comment, want := range map[string]string{
		"Quiet is the last part of TimeLimit, ns":           "the last part of `time-limit`",
		"a pause; see Pause. It is short.":                  "a pause. It is short",
		"a pause; see store.Pause":                          "a pause",
		"Quiet is nil without a pause. PauseMax limits it.": "absent without a pause",
	} {
		if got := o.meaning(jsonField{goName: "Quiet", comment: comment}); got != want {
			t.Errorf("%q: got %q, want %q", comment, got, want)
		}
	}
}
