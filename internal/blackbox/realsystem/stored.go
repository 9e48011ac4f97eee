package realsystem

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/system/envsecret"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// clientFileMax is the size of the largest file of a client program that a run keeps.
const clientFileMax = 1 << 20

// Save writes the declaration of a system to the run's directory. It also copies the files
// that the commands of its programs name, as in "python3 client.py". It does nothing if s is nil.
//
// Only the owner can read these files, and the folder of the nodes, whose logs may repeat the system's secrets.
func Save(dir store.Dir, s *system.System) error {
	if s == nil {
		return nil
	}
	declared := *s
	declared.Secrets = slices.Concat(s.Secrets, Inherited(*s, nil), inPasswordFiles(*s)) // these may be gone when the run is shared
	if u, ok := DatabaseOf(s); ok && s.Nodes[0].Address != "" {                          // its password outlives the run, and no unmasked file has it
		passwords := slices.Concat(u.Passwords(), Secrets(nil, nil).Values())
		passfile := envsecret.SmallText(cmp.Or(u.Params.Get("passfile"), os.Getenv("PGPASSFILE"), os.ExpandEnv("$HOME/.pgpass")))
		declared = withoutLogin(declared)
		declared.Secrets = slices.DeleteFunc(declared.Secrets, func(value string) bool {
			return strings.Contains(s.Database+passfile, value) || slices.ContainsFunc(passwords, func(p string) bool { return strings.Contains(value, p) })
		})
	}
	if err := saveDeclaration(dir, declared); err != nil {
		return err
	}
	if err := os.Mkdir(dir.NodePath("", ""), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	for _, p := range Programs(*s) {
		if err := saveFiles(dir, *p); err != nil {
			return err
		}
	}
	return nil
}

// Load returns the declaration that Save has written to dir.
func Load(dir store.Dir) (system.System, error) { return loadDeclaration(dir) }

// Programs returns those programs of the user that s has.
func Programs(s system.System) []*system.Program {
	return slices.DeleteFunc([]*system.Program{s.Client, s.Generator, s.Judge}, func(p *system.Program) bool { return p == nil })
}

// saveFiles copies the small files that the command of p names to the run's directory.
func saveFiles(dir store.Dir, p system.Program) error {
	for _, word := range strings.Fields(p.Command) {
		name := strings.Trim(word, `"'`)
		from, to := filepath.Join(p.Dir, name), filepath.Join(store.ClientName, name)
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
		if err := os.Chmod(dir.Path(to), info.Mode()&0o700); err != nil {
			return err
		}
	}
	return nil
}

// Target returns the target of the run in dir, whose manifest is m. A system has the declaration
// that the run has used. If the directory of one of its programs is gone, the run's copy replaces it.
func Target(known targets.Catalogue, dir string, m store.Manifest) (targets.Target, error) {
	if !m.System {
		return known.Named(m.Target)
	}
	s, err := loadDeclaration(store.Dir(dir))
	if err != nil {
		return targets.Target{}, fmt.Errorf("read the declaration of the system: %w", err)
	}
	for _, p := range Programs(s) {
		if isDir(p.Dir) {
			continue
		}
		p.Dir = store.Dir(dir).Path(store.ClientName)
		if !isDir(p.Dir) {
			p.Dir = "."
		}
		p.Dir, _ = filepath.Abs(p.Dir) // "" is the working directory
	}
	if !targetkind.Of(m).Catalogued {
		return OfSystem(s), nil
	}
	t, err := known.Named(m.Target)
	t.System = func(targets.Params) system.System { return s }
	return t, err
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
