package option

import (
	"strings"
	"testing"
	"time"

	_ "github.com/torture-harness/torture/checker/internal/checkertest" // defines the flag -rounds
)

// Options are read as encoding/json reads them, and durations also as people write them.
func TestDecode(t *testing.T) {
	type options struct {
		Bound  time.Duration `json:"bound,omitempty"`
		Round  time.Duration `json:"round"`
		Checks int           `json:"checks"`
	}
	for text, want := range map[string]options{
		`{}`:                                     {},
		`{"bound":"5s","round":1500,"checks":2}`: {5 * time.Second, 1500, 2},
		`{"bound":null,"round":"-1ms"}`:          {0, -time.Millisecond, 0},
	} {
		var got options
		if err := Decode([]byte(text), &got); err != nil || got != want {
			t.Errorf("%s is read as %+v, %v: want %+v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		`{"bound":"soon"}`: `duration "soon": want one such as "5s"`,
		`{"bound":[]}`:     "cannot unmarshal array",
		`{"checks":"5s"}`:  "cannot unmarshal string",
		`[]`:               "cannot unmarshal array",
	} {
		if err := Decode([]byte(text), new(options)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %q", text, err, want)
		}
	}
}
