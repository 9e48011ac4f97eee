//go:build !linux && !darwin

package capacity

func freeDisk(string) (bytes int64, known bool) { return 0, false }
