package main

import "github.com/torture-harness/torture/docker/internal/volatile"

// The tests expect that unsynced data stays at risk. A sync by any process on the machine would make it
// durable, and so would the kernel's writeback during a build. The container tests of cli cover syncfs.
func init() { volatile.IgnoreWholeSyncs() }
