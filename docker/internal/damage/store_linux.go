package damage

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/filename"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

// sampleSize is the number of bytes that the evidence quotes.
const sampleSize = 8

// A Store has the data directories of one node. It is not safe for concurrent use.
// It keeps up to three snapshots in memory, to undo damage and to supply blocks for the shape older. Such a block
// is from the previous corruption, or else from before the load.
type Store struct {
	dirs     []Dir
	baseline snapshot // from before the load
	intact   snapshot // from just before the latest damage; nil: there was none
	struck   map[turn]int
	damages  int // so far
}

// A turn is a shape of damage to a kind of file. The shape "" stands for all.
type turn struct{ kind, shape string }

// Open returns the store of dirs. The bytes that the node writes there from now on count as its data. The
// node may run meanwhile.
func Open(dirs []Dir) (*Store, error) {
	baseline, err := take(dirs, nil)
	return &Store{dirs: dirs, baseline: baseline, struck: map[turn]int{}}, err
}

// Damage carries out o, and describes the result. The node must be down. The file keeps its time
// of modification, as it would on a failing disk.
func (s *Store) Damage(o Order) (corruption.Damage, error) {
	c, err := s.plan(o)
	if err != nil {
		return c.Damage, err
	}
	e := s.intact[c.File]
	return c.Damage, within(s.dirs[e.dir], func(root *os.Root) error {
		f, err := root.OpenFile(e.rel, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		if c.content == nil {
			err = f.Truncate(c.Byte)
		} else {
			_, err = f.WriteAt(c.content, c.Byte)
		}
		return errors.Join(err, f.Close(), root.Chtimes(e.rel, time.Time{}, e.modified))
	})
}

// Pretend is like Damage, but changes no file. Tests use it to see whether torture notices.
func (s *Store) Pretend(o Order) (corruption.Damage, error) {
	c, err := s.plan(o)
	return c.Damage, err
}

// plan saves the files as they are, and chooses the damage.
func (s *Store) plan(o Order) (change, error) {
	previous := s.intact
	if previous == nil {
		previous = s.baseline
	}
	now, err := take(s.dirs, previous)
	if s.intact = now; err != nil {
		return change{}, err
	}
	r := rand.New(rand.NewPCG(o.Seed, 0))
	files := s.inTurn(candidates(now, s.baseline, o.File), o.Shape, r)
	for _, f := range files {
		c, ok := f.plan(o, []*entry{previous[f.name], s.baseline[f.name]}, r)
		if !ok {
			continue
		}
		before := f.read(c.Byte, min(sampleSize, f.size-c.Byte))
		c.Before = hex.EncodeToString(before)
		if c.content != nil {
			copy(before, c.content)
			c.After = hex.EncodeToString(before)
		}
		s.struck[turn{filename.KindOf(f.name), o.Shape}]++
		s.struck[turn{filename.KindOf(f.name), ""}]++
		s.damages++
		return c, nil
	}
	switch {
	case len(files) > 0 && o.Shape == corruption.Older:
		return change{}, errors.New("no block of the selected files has changed since the load began, so none has an older version")
	case len(files) > 0:
		return change{}, errors.New("no selected file has two different blocks, so none can be misplaced")
	case o.File != "":
		return change{}, fmt.Errorf("no file with data matches params.file %q. The data directories have %v", o.File, kindsOf(candidates(now, nil, "")))
	}
	return change{}, errors.New("the node has written no file in its data directories under load")
}

// largestKinds is the number of kinds of files that are damaged in the order of their size. Most systems
// keep their data twice: in a log, and in tables or snapshots.
const largestKinds = 2

// inTurn sorts files in the order in which they are tried. Kinds of files take turns for each shape,
// beginning with the largest ones. The other kinds get their first turns in random order, since a run may
// have fewer corruptions than kinds. The chance of a kind, and of a file within it, grows with its data.
func (s *Store) inTurn(files []file, shape string, r *rand.Rand) []file {
	kind, pages, lot := map[string]string{}, map[string]int{}, map[string]float64{}
	for _, f := range files {
		kind[f.name], lot[f.name] = filename.KindOf(f.name), r.ExpFloat64()/float64(len(f.data))
		pages[kind[f.name]] += len(f.data)
	}
	kindLot := map[string]float64{}
	for _, k := range slices.Sorted(maps.Keys(pages)) {
		if s.damages >= largestKinds && s.struck[turn{k, ""}] == 0 {
			kindLot[k] = r.ExpFloat64() / math.Sqrt(float64(pages[k])) // the square root leaves small files a chance
		}
	}
	slices.SortFunc(files, func(f, g file) int {
		a, b := kind[f.name], kind[g.name]
		return cmp.Or(s.struck[turn{a, shape}]-s.struck[turn{b, shape}], s.struck[turn{a, ""}]-s.struck[turn{b, ""}],
			cmp.Compare(kindLot[a], kindLot[b]), pages[b]-pages[a], cmp.Compare(lot[f.name], lot[g.name]))
	})
	return files
}

// kindsOf returns some kinds of the files, for a message.
func kindsOf(files []file) (kinds []string) {
	const most = 10
	for _, f := range files {
		if k := filename.KindOf(f.name); len(kinds) < most && !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// Sample reads the disk at the place of d, the result of the latest call of Damage.
func (s *Store) Sample(d corruption.Damage) (got Sample, err error) {
	e := s.intact[d.File]
	if e == nil {
		return got, fmt.Errorf("%s was not damaged", d.File)
	}
	err = within(s.dirs[e.dir], func(root *os.Root) error {
		f, err := root.Open(e.rel)
		if err != nil {
			return err
		}
		defer f.Close()
		if got.Size, err = f.Seek(0, io.SeekEnd); err != nil {
			return err
		}
		b, err := io.ReadAll(io.NewSectionReader(f, d.Byte, sampleSize))
		got.Bytes = hex.EncodeToString(b)
		return err
	})
	return got, err
}

// Restore makes the data directories what they were just before the latest damage. The node must be down.
func (s *Store) Restore() error {
	if s.intact == nil {
		return errors.New("there is no copy of the undamaged files")
	}
	return s.intact.restore(s.dirs)
}
