package process

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

// A lifeline is the child's end of a socket to its parent. The child reports its
// exit code on it, and notices when the parent dies. A nil lifeline does nothing.
// Its methods may be called concurrently.
type lifeline struct {
	file *os.File
	once sync.Once
}

// Kinds of reports on a lifeline. Each report is a line.
const (
	reportExit   = "exit"   // followed by the exit code
	reportAdvice = "advice" // followed by the advice of Process.SetAdvice
	reportHurry  = "hurry"  // the last report: the parent must not wait for the processes that outlast the child
)

// exit reports the exit code before the process ends. A process that ends without
// this report has crashed. Only the first report counts.
func (l *lifeline) exit(code int) {
	if l != nil {
		l.once.Do(func() { fmt.Fprintln(l.file, reportExit, code) })
	}
}

// hurry is like exit for a process whose user wants no further wait.
func (l *lifeline) hurry(code int) {
	if l != nil {
		l.exit(code)
		fmt.Fprintln(l.file, reportHurry)
	}
}

// advice reports the text that the parent must print if this process crashes.
func (l *lifeline) advice(text string) {
	if l != nil {
		fmt.Fprintln(l.file, reportAdvice, strings.ReplaceAll(text, "\n", " "))
	}
}

// wait returns when the parent has died.
func (l *lifeline) wait() {
	for b := make([]byte, 1); ; {
		if _, err := l.file.Read(b); err != nil {
			return
		}
	}
}
