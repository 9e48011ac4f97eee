package replica

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	// answerMax limits the bytes of an answer. A longer one may have been cut within a digest.
	answerMax = 512 << 10
	// statesMax limits the states in one answer.
	statesMax = 1000
	// textMax limits the bytes of a digest, and of a stream's name.
	textMax = 256
)

// Compile returns the pattern of system.Replica.Match, or nil for an empty expression.
func Compile(expression string) (*regexp.Regexp, error) {
	if expression == "" {
		return nil, nil
	}
	pattern, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("want a regular expression: %w", err)
	}
	unknown := func(name string) bool { return !slices.Contains([]string{"", "stream", "position", "digest"}, name) }
	if pattern.SubexpIndex("position") < 0 || slices.ContainsFunc(pattern.SubexpNames(), unknown) {
		return nil, errors.New(`want a group (?<position>\d+), and no other named groups than digest and stream`)
	}
	return pattern, nil
}

// Parse returns the states in a node's answer: one for each match of pattern. If pattern is nil, the
// answer must be a State in JSON, or a list of them.
func Parse(answer string, pattern *regexp.Regexp) ([]State, error) {
	if len(answer) > answerMax {
		return nil, fmt.Errorf("the answer has more than %d bytes", answerMax)
	}
	found, err := extract(answer, pattern)
	if err != nil {
		return nil, fmt.Errorf("the answer %.80q %w", answer, err)
	}
	if len(found) > statesMax {
		return nil, fmt.Errorf("the answer has more than %d positions", statesMax)
	}
	states := make([]State, len(found))
	for i, f := range found {
		position, err := parsePosition(string(f.Position))
		if err != nil {
			return nil, fmt.Errorf("the answer %.80q has the position %.40q: want an integer from 0", answer, f.Position)
		}
		if !f.Stream.fits() || !f.Digest.fits() {
			return nil, fmt.Errorf("the answer %.80q has an invalid digest or stream: want up to %d bytes of UTF-8", answer, textMax)
		}
		states[i] = State{string(f.Stream), position, string(f.Digest)}
	}
	return states, nil
}

// rawState is a State whose fields have not been validated.
type rawState struct{ Stream, Position, Digest text }

// extract returns the states in an answer. Its error continues a sentence about the answer.
func extract(answer string, pattern *regexp.Regexp) (found []rawState, err error) {
	if pattern == nil {
		list := strings.TrimSpace(answer)
		if strings.HasPrefix(list, "{") {
			list = "[" + list + "]"
		}
		if json.Unmarshal([]byte(list), &found) != nil {
			return nil, errors.New(`is not JSON such as {"position": 7, "digest": "9f2c"}`)
		}
		return found, nil
	}
	for _, match := range pattern.FindAllStringSubmatch(answer, statesMax+1) {
		group := func(name string) text {
			if i := pattern.SubexpIndex(name); i >= 0 {
				return text(match[i])
			}
			return ""
		}
		found = append(found, rawState{group("stream"), group("position"), group("digest")})
	}
	if found == nil {
		return nil, fmt.Errorf("does not match %q", pattern)
	}
	return found, nil
}

func parsePosition(s string) (uint64, error) {
	if digits, hexadecimal := strings.CutPrefix(s, "0x"); hexadecimal {
		return strconv.ParseUint(digits, 16, 64)
	}
	return strconv.ParseUint(s, 10, 64)
}

// text is a JSON string, or the digits of a JSON number.
type text string

func (t *text) UnmarshalJSON(b []byte) error {
	if b[0] == '"' {
		return json.Unmarshal(b, (*string)(t))
	}
	return json.Unmarshal(b, (*json.Number)(t))
}

func (t text) fits() bool { return len(t) <= textMax && utf8.ValidString(string(t)) }
