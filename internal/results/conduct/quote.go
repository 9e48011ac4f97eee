package conduct

import "github.com/torture-harness/torture/internal/base/shell"

// Quoted returns s as one word of a shell command.
func Quoted(s string) string { return shell.Word(s) }
