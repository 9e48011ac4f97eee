package front

import "fmt"

// A Step is one part of a transaction. Op is get, scan, put, append or delete.
// The result of a step is the list of the values that it has read.
type Step struct {
	Op    string `json:"op"`
	Key   string `json:"key"` // for scan, a prefix
	Value string `json:"value"`
}

// Writes reports whether s changes the store.
func (s Step) Writes() bool { return s.Op != "get" && s.Op != "scan" }

// A Tx is a store's transaction. An absent key is not an error, and has the value "".
type Tx interface {
	Get(key string) (string, error)
	Scan(prefix string) (values []string, err error)
	Put(key, value string) error
	Delete(key string) error
}

// Perform returns the result of each step.
func Perform(tx Tx, steps []Step) (results [][]string, err error) {
	results = make([][]string, len(steps))
	for i, step := range steps {
		if results[i], err = step.perform(tx); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func (s Step) perform(tx Tx) ([]string, error) {
	switch s.Op {
	case "get":
		value, err := tx.Get(s.Key)
		if value == "" {
			return nil, err
		}
		return []string{value}, err
	case "scan":
		return tx.Scan(s.Key)
	case "put":
		return nil, tx.Put(s.Key, s.Value)
	case "append":
		old, err := tx.Get(s.Key)
		if err != nil {
			return nil, err
		}
		return nil, tx.Put(s.Key, old+s.Value)
	case "delete":
		return nil, tx.Delete(s.Key)
	}
	return nil, fmt.Errorf("unknown op %q: want get, scan, put, append or delete", s.Op)
}
