package workload

// These aids serve the tests that import package run, which imports this package.
var (
	ClaimsOf = claimsOf
	Told     = told
)
