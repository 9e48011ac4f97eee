//go:build !unix

package process

// Run calls work in this process and returns its exit code. On this system a crash
// of the Go runtime exits with 2, like an interrupt. Run calls fail with an error
// of the output.
func Run(work func(*Process) int, fail func(error)) int { return do(work, fail, nil) }
