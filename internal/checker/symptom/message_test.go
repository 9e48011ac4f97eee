package symptom

import "testing"

func TestCausesLackWhatDiffersBetweenRuns(t *testing.T) {
	for message, want := range map[string]string{
		"panic: runtime error: slice bounds out of range [575:535]":            "panic: runtime error: slice bounds out of range [N]",
		"23:27:51.988559 /data/log-000012 is damaged at byte 77":               "/data/logN is damaged at byte N",
		"[1] 2026/12/26 23:28:16.692662 [FTL] n2 lost 172.18.0.3:6222":         "[FTL] nN lost N",
		"2026-12-26T23:13:40.297Z  FATAL:\tmember 8e9e05c52164694d at 0xc0001": "FATAL: member N at N",
		"a bad face": "a bad face",
	} {
		if got := generalized(message); got != want {
			t.Errorf("%q gives %q, want %q", message, got, want)
		}
	}
}
