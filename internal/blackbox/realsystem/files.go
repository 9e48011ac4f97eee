package realsystem

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/system"
)

// storedSystem is the content of system.json. It differs from a system.System in its files.
type storedSystem struct {
	system.System
	Nodes      []storedNode   `json:"nodes"`
	Jobs       []storedNode   `json:"jobs,omitempty"`
	Bystanders []storedNode   `json:"bystanders,omitempty"`
	Client     *storedProgram `json:"client,omitempty"`
}

type storedProgram struct {
	system.Program
	In *storedNode `json:"in,omitempty"`
}

type storedNode struct {
	system.Node
	Files []storedFile `json:"files,omitempty"`
}

// A storedFile names the file with its content, or has the content itself.
type storedFile struct {
	system.File
	Stored string `json:"stored,omitempty"` // path within the run's directory
}

// saveDeclaration writes system.json, and the files of the containers.
func saveDeclaration(dir store.Dir, s system.System) error {
	stored, err := storeFiles(dir, s, map[system.Bytes]string{})
	if err != nil {
		return err
	}
	return dir.Save(store.SystemName, stored)
}

// storeFiles writes the files of the containers, and returns s with their names. saved has the name of each content that dir has.
func storeFiles(dir store.Dir, s system.System, saved map[system.Bytes]string) (_ storedSystem, err error) {
	saved[""] = ""
	save := func(nodes ...system.Node) (all []storedNode) {
		for _, n := range nodes {
			node := storedNode{Node: n}
			for _, f := range n.Files {
				name, ok := saved[f.Content]
				if !ok && err == nil {
					content := []byte(f.Content)
					name = fmt.Sprintf("%s/%x", runfile.Mounted, sha256.Sum256(content)) // nodes with the same file share it
					saved[f.Content], err = name, dir.SaveFile(name, content)
				}
				f.Content = ""
				node.Files = append(node.Files, storedFile{f, name})
			}
			all = append(all, node)
		}
		return all
	}
	stored := storedSystem{System: s, Nodes: save(s.Nodes...), Jobs: save(s.Jobs...), Bystanders: save(s.Bystanders...)}
	if p := s.Client; p != nil {
		if stored.Client = (&storedProgram{Program: *p}); p.In != nil {
			stored.Client.In = &save(*p.In)[0]
		}
	}
	return stored, err
}

// loadDeclaration reads system.json, and the files that it names. From a shared copy of a run, it reads the Outline.
func loadDeclaration(dir store.Dir) (s system.System, err error) {
	var stored storedSystem
	name := store.SystemName
	if isOutlined(dir) {
		name = OutlineName
	}
	if err := dir.Load(name, &stored); errors.Is(err, fs.ErrPermission) {
		return s, fmt.Errorf("%w. Only the run's owner can read that file. Ask the owner for a copy from the command share", err)
	} else if err != nil {
		return s, err
	}
	return restoreFiles(dir, stored, map[string]system.Bytes{})
}

// restoreFiles returns a stored system with the content of its files. loaded has the content of those that were read before.
func restoreFiles(dir store.Dir, stored storedSystem, loaded map[string]system.Bytes) (s system.System, err error) {
	loaded[""] = ""
	load := func(nodes ...storedNode) (all []system.Node) {
		for _, n := range nodes {
			for _, f := range n.Files {
				if _, ok := loaded[f.Stored]; !ok && err == nil {
					if loaded[f.Stored], err = loadFile(dir, f.Stored); err != nil {
						err = fmt.Errorf("file %s of node %s: %w", f.Path, cmp.Or(n.Name, n.Role), err)
					}
				}
				f.Content += loaded[f.Stored]
				n.Node.Files = append(n.Node.Files, f.File)
			}
			all = append(all, n.Node)
		}
		return all
	}
	s = stored.System
	s.Nodes, s.Jobs, s.Bystanders = load(stored.Nodes...), load(stored.Jobs...), load(stored.Bystanders...)
	if p := stored.Client; p != nil {
		if s.Client = &p.Program; p.In != nil {
			s.Client.In = &load(*p.In)[0]
		}
	}
	return s, err
}

// loadFile returns the content of a file in dir, which may have store.RecordMax bytes.
func loadFile(dir store.Dir, name string) (system.Bytes, error) {
	f, err := dir.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, store.RecordMax+1))
	if len(content) > store.RecordMax {
		return "", fmt.Errorf("%s has more than %d MiB", dir.Path(name), store.RecordMax>>20)
	}
	return system.Bytes(content), err
}
