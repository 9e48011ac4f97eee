//go:build !v1

package main

import "github.com/dbos-inc/dbos-transact-golang/dbos"

type workflowContext = dbos.DBOSContext

var newContext = dbos.NewDBOSContext
