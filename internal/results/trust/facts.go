package trust

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A fact is the value of one field of a declaration. The same facts are shown and digested, so
// the user agrees to exactly what is remembered.
type fact struct {
	place
	Value string // JSON
}

// A place identifies a field.
type place struct {
	Part  string // the field of the system, such as nodes or client
	Index int    // within the Part, if that is a list of objects
	Owner string // the name of the object at Index, or "" if the Part is no such list
	Field string // of the object; "": the Part is no object
}

// programFact returns the command of a trial with --bin.
func programFact(tr *run.Trial) (fact, error) {
	words, err := programs.Resolved(tr.Options())
	for i := 0; i < len(words) && err == nil; i++ {
		words[i], err = argument(words[i])
	}
	return fact{place{Part: "program"}, encode(words)}, err
}

// systemFacts returns the facts of s, the system of tr. For a built-in target, these are only the differences from
// its declaration in this program. The settings that a hunt draws for such a target therefore add no digests.
func systemFacts(builtin targets.Catalogue, tr *run.Trial, s system.System, dirOf directory) ([]fact, error) {
	facts, err := factsOf(s, dirOf)
	if err != nil {
		return nil, err
	}
	t, unknown := builtin.Named(tr.Manifest.Target)
	if unknown == nil && t.System != nil && targetkind.Of(tr.Manifest).Catalogued {
		known, err := factsOf(t.System(tr.Params()), workingDirectory)
		if err != nil {
			return nil, err
		}
		facts = difference(facts, known)
		if len(facts) == 0 {
			return nil, nil
		}
		facts = slices.Insert(facts, 0, fact{place{Part: "built-in system with changes"}, encode(t.Name)})
	}
	return facts, nil
}

// difference returns the facts that are not among the known ones, and a fact for each known field that is missing.
// It returns none if only containers lack fields. All that they have is then built in.
func difference(facts, known []fact) []fact {
	changed := slices.DeleteFunc(slices.Clone(facts), func(f fact) bool { return slices.Contains(known, f) })
	var missing []fact
	for _, k := range known {
		if !slices.ContainsFunc(facts, func(f fact) bool { return f.place == k.place }) {
			missing = append(missing, fact{k.place, "null"})
		}
	}
	if len(changed) == 0 && !slices.ContainsFunc(missing, func(f fact) bool { return f.Owner == "" }) {
		return nil
	}
	return append(changed, missing...)
}

// factsOf returns a fact for each field that the JSON of s has, so that it covers fields that are added later.
// The lists of containers come first, which leaves the programs of this machine at the end of the screen.
func factsOf(s system.System, dirOf directory) ([]fact, error) {
	s, err := decisive(s, dirOf)
	if err != nil {
		return nil, err
	}
	type object = map[string]json.RawMessage
	var parts object
	err = json.Unmarshal([]byte(encode(s)), &parts)
	var listed, others []fact
	fields := func(at place, o object) (all []fact) {
		for _, at.Field = range slices.Sorted(maps.Keys(o)) {
			all = append(all, fact{at, string(o[at.Field])})
		}
		return all
	}
	for _, part := range slices.Sorted(maps.Keys(parts)) {
		var one object
		var list []object
		switch value := parts[part]; {
		case json.Unmarshal(value, &one) == nil:
			others = append(others, fields(place{Part: part}, one)...)
		case json.Unmarshal(value, &list) == nil:
			for i, o := range list {
				var name string
				_ = json.Unmarshal(o["name"], &name) // an object may have none
				listed = append(listed, fields(place{Part: part, Index: i, Owner: cmp.Or(name, fmt.Sprint(i+1))}, o)...)
			}
		default:
			others = append(others, fact{place{Part: part}, string(value)})
		}
	}
	return append(listed, others...), err
}

// decisive returns s without the secrets that a run stores otherwise than they were given, and that decide nothing.
// Files have a digest in place of their content, and programs have the result of dirOf as their directory.
func decisive(s system.System, dirOf directory) (system.System, error) {
	s.Secrets = nil
	u, malformed := dburl.Parse(s.Database)
	if malformed == nil {
		s.Database = u.WithoutPasswords().String()
	}
	for _, group := range []*[]system.Node{&s.Nodes, &s.Jobs, &s.Bystanders} {
		*group = slices.Clone(*group)
		for i, n := range *group {
			(*group)[i] = withDigests(n)
		}
	}
	for _, role := range []**system.Program{&s.Client, &s.Generator, &s.Judge} {
		if *role == nil {
			continue
		}
		p := **role
		dir, err := dirOf(p)
		if err != nil {
			return s, err
		}
		if p.In != nil {
			p.In = new(withDigests(*p.In))
		}
		p.Dir, *role = dir, &p
	}
	return s, nil
}

// withDigests returns n with a digest in place of the content of each file. Its raw JSON has the escapes of a stored run.
func withDigests(n system.Node) system.Node {
	if n.Engine != nil {
		n.Engine = histories.Encode(n.Engine)
	}
	n.Files = slices.Clone(n.Files)
	for i, f := range n.Files {
		if f.Content != "" {
			n.Files[i].Content = system.Bytes(digest([]byte(f.Content)))
		}
	}
	return n
}

func digest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// encode returns v as JSON in which the operators of a shell stay readable.
func encode(v any) string {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	if err != nil {
		panic(err) // a run stores the same values as JSON
	}
	return string(bytes.TrimSpace(text.Bytes()))
}
