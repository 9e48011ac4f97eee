package conduct

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// clientFileMax is the size of the largest file of a client program that a run keeps.
const clientFileMax = 1 << 20

// prepare gets the images of the trial's system, if it has one.
func (c *Conductor) prepare(ctx context.Context, tr *run.Trial) error {
	if tr.System == nil || tr.Place.Resolve == nil {
		return nil
	}
	s, err := tr.Place.Resolve(ctx, tr, c.say)
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	tr.System = &s
	return err
}

// saveSystem writes the declaration of a system to the run's directory. It also copies the files
// that the client's command names, as in "python3 client.py".
func saveSystem(dir store.Dir, s *system.System) error {
	if s == nil {
		return nil
	}
	if err := saveDeclaration(dir, *s); err != nil || s.Client == nil {
		return err
	}
	for _, word := range strings.Fields(s.Client.Command) {
		name := strings.Trim(word, `"'`)
		from, to := filepath.Join(s.Client.Dir, name), filepath.Join(store.ClientName, name)
		info, err := os.Stat(from)
		if !filepath.IsLocal(name) || err != nil || !info.Mode().IsRegular() || info.Size() > clientFileMax {
			continue
		}
		content, err := os.ReadFile(from)
		if err != nil {
			return err
		}
		if err := dir.SaveFile(to, content); err != nil {
			return err
		}
		if err := os.Chmod(dir.Path(to), info.Mode().Perm()); err != nil {
			return err
		}
	}
	return nil
}

// target returns the target of the run in dir, whose manifest is m. A system has the declaration
// that the run has used. If the directory of its client program is gone, the run's copy replaces it.
func (c *Conductor) target(dir string, m store.Manifest) (targets.Target, error) {
	if !m.System {
		return c.Targets.Named(m.Target)
	}
	s, err := loadDeclaration(store.Dir(dir))
	if err != nil {
		return targets.Target{}, fmt.Errorf("read the declaration of the system: %w", err)
	}
	if p := s.Client; p != nil && !isDir(p.Dir) {
		p.Dir = store.Dir(dir).Path(store.ClientName)
		if !isDir(p.Dir) {
			p.Dir = "."
		}
		p.Dir, _ = filepath.Abs(p.Dir) // "" is the working directory
	}
	if m.Services != nil {
		return targets.OfSystem(s), nil
	}
	t, err := c.Targets.Named(m.Target)
	t.System = func(targets.Params) system.System { return s }
	return t, err
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
