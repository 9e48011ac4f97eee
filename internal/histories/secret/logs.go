package secret

import (
	"io"
	"sync"
	"sync/atomic"
)

// The secrets that a LogWriter masks. The loggers of libraries are global, so these are too.
var (
	ofProcess atomic.Pointer[func() *Set] // those of its environment and its command line
	ofSystem  atomic.Pointer[Set]         // those of the system under test
)

// AlwaysMaskInLogs makes each LogWriter mask the result of find. The first entry calls find, so a silent process never does.
func AlwaysMaskInLogs(find func() *Set) { ofProcess.Store(new(sync.OnceValue(find))) }

// MaskInLogs makes each LogWriter mask the secrets of s, in place of those of an earlier call. It does nothing if s is nil.
func (s *Set) MaskInLogs() {
	if s != nil {
		ofSystem.Store(s)
	}
}

// A LogWriter masks the entries of a logger, which writes each one in a single call.
type LogWriter struct{ To io.Writer }

func (w LogWriter) Write(entry []byte) (int, error) {
	text := ofSystem.Load().Text(string(entry))
	if find := ofProcess.Load(); find != nil {
		text = (*find)().Text(text)
	}
	if _, err := io.WriteString(w.To, text); err != nil {
		return 0, err
	}
	return len(entry), nil
}
