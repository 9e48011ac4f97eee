package main

import "github.com/torture-harness/torture/docker/internal/volatile"

// The tests expect that unsynced data stays at risk. A sync by any process on the machine would make it
// durable. So would the kernel's writeback under heavy disk load, such as that of a concurrent go build.
// The container tests of cli cover syncfs.
func init() { volatile.IgnoreWholeSyncs() }
