package realsystem

import (
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

// filesFolder is the folder of a run's directory that has the files of the system's nodes. The
// name of each is the SHA-256 of its content, so nodes with the same file share it.
const filesFolder = "files"

// storedSystem is the content of system.json. It differs from a system.System in its files.
type storedSystem struct {
	system.System
	Nodes []storedNode `json:"nodes"`
}

type storedNode struct {
	system.Node
	Files []storedFile `json:"files,omitempty"`
}

// A storedFile names the file with its content. Runs of earlier revisions have the content itself.
type storedFile struct {
	system.File
	Stored string `json:"stored,omitempty"` // path within the run's directory
}

// saveDeclaration writes system.json, and the files of the nodes.
func saveDeclaration(dir store.Dir, s system.System) error {
	stored, saved := storedSystem{System: s}, map[system.Bytes]string{"": ""}
	for _, n := range s.Nodes {
		node := storedNode{Node: n}
		for _, f := range n.Files {
			name, ok := saved[f.Content]
			if !ok {
				content := []byte(f.Content)
				name = fmt.Sprintf("%s/%x", filesFolder, sha256.Sum256(content))
				if err := dir.SaveFile(name, content); err != nil {
					return err
				}
				saved[f.Content] = name
			}
			f.Content = ""
			node.Files = append(node.Files, storedFile{f, name})
		}
		stored.Nodes = append(stored.Nodes, node)
	}
	return dir.Save(store.SystemName, stored)
}

// loadDeclaration reads system.json, and the files that it names.
func loadDeclaration(dir store.Dir) (system.System, error) {
	var stored storedSystem
	if err := dir.Load(store.SystemName, &stored); err != nil {
		return system.System{}, err
	}
	s, loaded := stored.System, map[string]system.Bytes{}
	for _, n := range stored.Nodes {
		for _, f := range n.Files {
			if _, ok := loaded[f.Stored]; !ok && f.Stored != "" {
				content, err := loadFile(dir, f.Stored)
				if err != nil {
					return system.System{}, fmt.Errorf("file %s of node %s: %w", f.Path, n.Name, err)
				}
				loaded[f.Stored] = content
			}
			f.Content += loaded[f.Stored]
			n.Node.Files = append(n.Node.Files, f.File)
		}
		s.Nodes = append(s.Nodes, n.Node)
	}
	return s, nil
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
