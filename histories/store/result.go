package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// ResultVersion is the version of result.json that this package writes. It also reads older
// results, which have no version.
const ResultVersion = 1

// State is the way in which a run ended, such as Complete or Interrupted.
type State string

// States of a run. Only a complete run can be valid.
const (
	Complete    State = "complete"
	Interrupted State = "interrupted" // stopped by a signal; the history up to then is judged
	Disturbed   State = "disturbed"   // something other than torture changed the cluster
	Failed      State = "failed"      // torture itself failed
	Killed      State = "killed"      // torture was killed before it wrote a result
)

// ResultHead holds the fields of result.json that do not depend on the checkers.
type ResultHead struct {
	Version int
	Verdict string
	State   State
	Error   string // reason for the states Failed and Disturbed
	Ops     int    // length of the history when it was judged; 0: unknown
	Culprit string // for the state Failed: "client" if the client was broken, else "torture"
}

// ReadResult reads the fields of a ResultHead from result.json in d. If there is no such
// file, the error is fs.ErrNotExist.
func (d Dir) ReadResult(l Limits) (ResultHead, error) {
	head, err := d.readResult(ResultName, l)
	if errors.Is(err, fs.ErrNotExist) {
		if old, lost := d.readResult(withdrawnName, l); lost == nil {
			old.Verdict = ""
			return old, nil
		}
	}
	return head, err
}

// withdrawnName is the name of a result.json whose verdict no longer holds. It still says how the
// run ended, until a new result is saved.
const withdrawnName = ".result.withdrawn"

// ReplaceResult calls save, which writes result.json and report.html with this verdict to d. If the
// old files have another verdict, it withdraws them first, which needs no room on the disk. So they
// do not remain in place of the new ones if save fails or is killed.
func (d Dir) ReplaceResult(verdict string, save func() error) error {
	var unwithdrawn error
	if old, err := d.ReadResult(Limits{}); err != nil || old.Verdict != verdict {
		unwithdrawn = ignoreMissing(os.Remove(d.Path(ReportName)))
		if old.Verdict != "" {
			unwithdrawn = errors.Join(unwithdrawn, os.Rename(d.Path(ResultName), d.Path(withdrawnName)))
		}
	}
	if err := save(); err != nil {
		return errors.Join(err, unwithdrawn)
	}
	return ignoreMissing(os.Remove(d.Path(withdrawnName)))
}

func (d Dir) readResult(name string, l Limits) (ResultHead, error) {
	path := d.Path(name)
	b, err := d.readDocument(name, l.record())
	if err != nil {
		return ResultHead{}, err
	}
	var r struct {
		Version int    `json:"version"`
		Verdict string `json:"verdict"`
		State   State  `json:"state"`
		Error   string `json:"error"`
		Ops     int    `json:"ops"`
		Culprit string `json:"culprit"`
		Killed  bool   `json:"killed"` // only in results without a version
	}
	if err := json.Unmarshal(b, &r); err != nil {
		return ResultHead{}, fmt.Errorf("%s: %w", path, jsontext.Reworded(err))
	}
	if r.Version > ResultVersion {
		return ResultHead{}, fmt.Errorf("%s: version %d is not supported: this torture reads versions up to %d", path, r.Version, ResultVersion)
	}
	if r.State == "" {
		r.State = oldResultState(r.Killed, r.Error)
	}
	if r.State == Failed && r.Culprit == "" {
		r.Culprit = oldCulprit(r.Error)
	}
	return ResultHead{r.Version, r.Verdict, r.State, r.Error, r.Ops, r.Culprit}, nil
}
