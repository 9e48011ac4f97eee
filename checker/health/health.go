// Package health has the checkers that apply to every system under test. Most judge the
// nodes: crashes, replies, message storms, and recovery after faults. Others judge the
// run itself: whether enough operations and faults took effect for a verdict.
package health

import "github.com/torture-harness/torture/checker"

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{
		declarePanics(), declareContract(), declareRecovery(), declareReplicas(), declareAnswers(), declareAvailability(), declareStorm(), declareLogs(),
		declareStats(), declareStalls(), declareExceptions(), declareOutages(), declareDeployment(),
	}
}
