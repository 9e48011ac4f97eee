package conduct

import (
	"errors"
	"io"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories/store"
)

// removalFactor relates the watchdog's limit for the removal of a world to its limit for the run. A
// slow engine stretches the world's own limit as much, and that limit must expire first.
const removalFactor = 10

// remove closes the world, and ends the process if that takes longer than limit.
func (c *Conductor) remove(world io.Closer, limit time.Duration, dir store.Dir, log *zap.Logger) error {
	if c.Removing != nil {
		c.Removing()
	}
	dog := newWatchdog(limit, func() { c.hangs(limit, string(dir), world, log) })
	defer dog.stop()
	return world.Close()
}

// A removalNote is the error of play if nothing but the removal of the world has failed. It is
// printed beside the verdict.
type removalNote string

func (n removalNote) Error() string { return string(n) }

// A removalError is a failure during the removal of a world that has lost none of the run's records.
type removalError interface {
	// Left reports whether parts of the world may still exist.
	Left() bool
}

// onlyRemoval reports whether err is a removalError, or joins only such errors.
func onlyRemoval(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(joined.Unwrap(), func(part error) bool { return !onlyRemoval(part) })
	}
	_, ok := err.(removalError)
	return ok
}

// left reports whether err says that a world was not removed completely.
func left(err error) bool {
	var l removalError
	return errors.As(err, &l) && l.Left()
}
