// Package tracer runs an unchanged program in virtual time, with its threads and child processes.
// It works on Linux amd64. It is no sandbox.
//
// The program runs under ptrace. A seccomp filter stops it at nearly every system call that can block,
// tell the time or return something by chance. One thread runs at a time, in a seeded order.
// A thread that would block waits in the tracer, so the kernel gets only calls that return at once.
// One seed and one sequence of calls to [Process.Advance] therefore give the same output.
//
// For speed, the program gets a vDSO of the tracer's, and its most frequent calls get shortcuts in its memory.
//
// These sources of chance remain:
//   - the instructions rdrand and rdseed, which std::random_device of C++ uses;
//   - the instruction rdtsc, under a hypervisor that cannot trap it;
//   - files, with their times and their order in a directory, and most of /proc and /sys;
//   - process ids, where the kernel refuses a PID namespace;
//   - addresses, where the kernel refuses to turn off their randomization;
//   - the order of threads, between a machine that allows System V memory and one that refuses it.
//
// A thread that executes rdtsc while it blocks SIGSEGV loses the handler of that signal, since the trap raises it.
//
// To read the code, begin with the scheduler in schedule_linux_amd64.go and the table in calls_linux_amd64.go.
package tracer

import "io"

// A Command says which program to start.
type Command struct {
	Path   string   // absolute
	Args   []string // with argv[0]
	Env    []string // GOMAXPROCS=1 is added unless it is set, since idle processors keep Go's runtime busy
	Dir    string
	Stderr io.Writer // never blocks the program; written only during Advance; may be nil
	Seed   uint64
}

// Unsupported is the error for a machine that refuses the tracer, or a program that does what cannot be emulated.
type Unsupported struct {
	Why string // a clause, such as "it uses a timer of the kernel (setitimer)"
}

func (e *Unsupported) Error() string { return "the program cannot run in virtual time: " + e.Why }

// Exit is the error for a program that has ended.
type Exit struct {
	How string // such as "exited with status 1" or "was killed by SIGSEGV"
}

func (e *Exit) Error() string { return "the program " + e.How }

// Loop is the error for a program that never waits.
type Loop struct {
	Why string // such as "computed for 4 s without waiting for anything"
}

func (e *Loop) Error() string { return "the program " + e.Why }
