package compose

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// siftedMax is the work of sift, in values, after which it reports whole parts of the file instead
// of the mistakes in them.
const siftedMax = 2 * valuesMax

// sift reports the invalid parts of e, whose ancestors are above. compose-go stops at the first
// mistake and knows no lines, so it is shown ever smaller parts of the file.
func (r *reader) sift(ctx context.Context, e *entry, above ...*entry) {
	try := func(part *entry) error {
		const perParse, bytesPerValue = 20, 256
		r.sifted += perParse + part.weight.values + part.weight.bytes/bytesPerValue
		for _, parent := range slices.Backward(above) {
			part = parent.with(part)
		}
		_, err := r.parse(ctx, false, part)
		return err
	}
	if try(e) == nil {
		return
	}
	path := append(slices.Clip(above), e)
	if len(above) == 0 || divisible(path) && try(&entry{key: e.key, node: e.node}) == nil {
		for _, c := range e.children {
			if r.sifted < siftedMax {
				r.sift(ctx, c, path...)
			}
		}
	}
	if err := try(e); err != nil && len(above) > 0 {
		e.invalid = true
		r.explain(path, plain(err))
	}
}

// divisible reports whether each child of the last entry of path can be valid without the others.
func divisible(path []*entry) bool {
	return len(path) == 2 || len(path) <= 4 && path[1].key == "services" && path[len(path)-1].key != "extends"
}

var (
	noise      = regexp.MustCompile(`^validating .*?: |decoding failed due to the following error\(s\):|error while interpolating |failed to cast to expected type: |service volume `)
	subject    = regexp.MustCompile(`^'?(services|volumes|networks|configs|secrets|name|x-)\S* `)
	unknownKey = regexp.MustCompile(`additional properties '(.*?)'`)
	required   = regexp.MustCompile(`required variable \w+`)
	notNumber  = regexp.MustCompile(`strconv\.\w+: parsing (".*"): invalid syntax`)
	jargon     = strings.NewReplacer(
		"a array", "a list",
		"must be a string", "must be a string; put it in quotes",
		"unexpected type map[string]interface {}", "want NAME=value",
		"time: invalid duration", "want a duration such as 10s instead of",
		"invalid containerPort:", "want PORT or HOST:PORT instead of",
		"invalid command line string", "check its quotes and parentheses",
	)
)

// plain returns an error of compose-go as one line, without the terms of Go.
func plain(err error) string {
	text := notNumber.ReplaceAllString(noise.ReplaceAllString(err.Error(), ""), "want a number instead of $1")
	return jargon.Replace(strings.Join(strings.Fields(text), " "))
}

// explain reports an error of compose-go about the last entry of path.
func (r *reader) explain(path []*entry, text string) {
	const misspelled = "%q is not a valid key here. Check its spelling and its indentation"
	at := path[len(path)-1]
	if m := unknownKey.FindStringSubmatch(text); m != nil {
		r.wrong(at.near(m[1]), misspelled, m[1])
		return
	}
	if strings.HasSuffix(text, "false schema") {
		r.wrong(at, misspelled, at.key)
		return
	}
	lacking := required.FindString(text)
	if lacking != "" && !r.first(lacking) {
		return
	}
	about := subject.FindString(text)
	if inner := at.get(strings.Trim(about[strings.LastIndex(about, ".")+1:], "': ")); inner != nil && inner.key != "" {
		at, path = inner, append(slices.Clip(path), inner)
	}
	if len(path) > 3 && path[1].key == "services" {
		path = path[3:] // a line of an anchor belongs to several services
	}
	name := ""
	for _, e := range path {
		name = strings.Trim(name+"."+e.key, ".")
	}
	if at.key == "" {
		name = "an element of " + name
	}
	if unset := r.unset(at); unset != nil {
		text += fmt.Sprintf(". The variable %s is not set", strings.Join(unset, " or "))
		r.suggestTemplate(at)
	} else if lacking != "" {
		r.suggestTemplate(at)
	}
	r.wrong(at, "%s is invalid: %s", name, text[len(about):])
}
