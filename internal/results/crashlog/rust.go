package crashlog

import (
	"regexp"
	"slices"
	"strings"
)

const (
	// rustPanic names a panic of Rust. Unlike one of Go, it may end only its thread.
	rustPanic = "Rust panic"
	// rustExit is the exit code of a program whose main thread has panicked.
	rustExit = 101
)

var (
	// rustMessage matches the first line of a panic, with its thread and file. Before Rust 1.73, it has the message too.
	rustMessage  = regexp.MustCompile(`thread '(.*?)'(?: \(\d+\))? panicked at (?:'(.*)', )?(\S+?):\d+:\d+:?$`)
	rustOverflow = regexp.MustCompile(`^thread '.*' (?:\(\d+\) )?has overflowed its stack`)
	rustNoMemory = regexp.MustCompile(`^memory allocation of \d+ bytes failed$`)
	rustFrame    = regexp.MustCompile(`^ *\d+: +(?:0x[0-9a-f]+ - )?(.+?)(?:::h[0-9a-f]{16})?$`)
	// rustImpl matches the type of a method, with the trait that it implements.
	rustImpl     = regexp.MustCompile(`^<+&?(?:mut |dyn )?([\w:]+).*>(::\w+)`)
	rustStandard = regexp.MustCompile(`^(?:std|core|alloc|backtrace|tokio|futures\w*|anyhow|__rustc)::|^[^:]*$|^[A-Z]\w*::`)
	// rustPrimitive matches a method of a type of the language. Slices and tuples have no name.
	rustPrimitive = regexp.MustCompile(`^(?:[iuf]\d+|[iu]size|str|bool|char|fn)?::`)
	// secondaryPanic matches the message of a panic that another thread's panic has caused.
	secondaryPanic = regexp.MustCompile(`PoisonError|JoinError::Panic|Any \{ \.\. \}|panic in a (?:function that cannot unwind|destructor)`)
)

// rustMessageMax is the number of lines that the message of a panic may have.
const rustMessageMax = 5

// rustTrace parses a panic of Rust, or its abort for lack of memory. Without RUST_BACKTRACE, a panic has a file but no frames.
func rustTrace(lines []string, i int) (Report, bool) {
	if rustNoMemory.MatchString(lines[i]) {
		r := newReport(i, trace, process, generalized(lines[i]))
		r.readRustStack(lines)
		return r, true
	}
	if !strings.Contains(lines[i], "thread '") {
		return Report{}, false
	}
	if rustOverflow.MatchString(lines[i]) {
		r := newReport(i, trace, process, "stack overflow")
		if strings.HasPrefix(lineAt(lines, i+1), "fatal runtime error") {
			r.to++
		}
		return r, true
	}
	m := rustMessage.FindStringSubmatch(lines[i])
	if m == nil {
		return Report{}, false
	}
	r := newReport(i, trace, threadScope(m[1]), rustPanic)
	dirs := strings.Split(m[3], "/")
	if r.file, r.detail = strings.Join(dirs[max(0, len(dirs)-3):], "/"), m[2]; m[2] == "" && r.to < len(lines) {
		r.detail, r.Message, r.to = lines[r.to], append(r.Message, r.to), r.to+1
	}
	r.readRustStack(lines)
	return r, true
}

// readRustStack adds the rest of its message and its frames to r.
func (r *Report) readRustStack(lines []string) {
	for j := r.to; j < min(len(lines), r.from+rustMessageMax+2) && !rustMessage.MatchString(lines[j]); j++ {
		if lines[j] == "stack backtrace:" || strings.HasPrefix(lines[j], "note: run with") {
			r.to = j + 1
			break
		}
	}
	var frames []frame
	for ; r.to < len(lines); r.to++ {
		if m := rustFrame.FindStringSubmatch(lines[r.to]); m != nil {
			name := rustName(m[1])
			if strings.HasPrefix(name, "core::panicking::") || strings.HasPrefix(name, "std::panicking::begin_panic") {
				frames = nil // the frames so far are those of a hook
			}
			frames = append(frames, frame{r.to, name, rustStandard.MatchString(name)})
		} else if !strings.HasPrefix(lines[r.to], "  ") && !strings.HasPrefix(lines[r.to], "note: ") {
			break
		}
	}
	if r.locate(frames) && rustPrimitive.MatchString(r.function) {
		r.function, r.Frames = "", nil
		r.locate(slices.DeleteFunc(frames, func(f frame) bool { return rustPrimitive.MatchString(f.function) }))
	}
}

// rustName returns the path of a function, without hashes, type arguments and closures.
func rustName(symbol string) string {
	name := withoutBrackets(symbol, '[', ']')
	name, _, _ = strings.Cut(name, "::{")
	name = rustImpl.ReplaceAllString(name, "$1$2")
	return strings.TrimSuffix(strings.ReplaceAll(withoutBrackets(name, '<', '>'), "::::", "::"), "::")
}
