package filename

import "testing"

func TestKindOf(t *testing.T) {
	for name, want := range map[string]string{
		"member/wal/0000000000000000-00000000000a0f3c.wal": "member/wal/*.wal",
		"member/snap/db":                           "member/snap/db",
		"pg_wal/00000001000000000000000A":          "pg_wal/*",
		"pg_multixact/offsets/ABCD":                "pg_multixact/offsets/*",
		"base/16384/2608_fsm":                      "base/*/*_fsm",
		"appendonlydir/appendonly.aof.1.incr.aof":  "appendonlydir/appendonly.aof.*.incr.aof",
		"temp-rewriteaof-bg-52.aof":                "temp-rewriteaof-bg-*.aof",
		"ib_logfile0":                              "ib_logfile*",
		"version-2/acceptedEpoch.tmp":              "version-*/acceptedEpoch.tmp",
		"WiredTigerLog.0000000001":                 "WiredTigerLog.*",
		"WiredTigerHS.wt":                          "WiredTigerHS.wt",
		"state.json.a8Xk2Q":                        "state.json.*",
		"tmpqwzxcvbn":                              "tmp*",
		"temporary":                                "temporary",
		"state.tmp2871349":                         "state.tmp*",
		"01ARZ3NDEKTSV4RRFFQ69G5FAV/chunks/":       "*/chunks/",
		"123e4567-e89b-12d3-a456-426614174000.sst": "*.sst",
		"data.db3":                                 "data.db3",
		"a[b]?":                                    "a*b]*",
		"./":                                       "./",
	} {
		if got := KindOf(name); got != want || !Matches(got, name) {
			t.Errorf("%s is of the kind %s, want %s", name, got, want)
		}
	}
}

func TestMatches(t *testing.T) {
	for pattern, want := range map[string]bool{
		"": true, "*": true, "*.log": true, "wal/*.log": true, "db/wal/1.log": true,
		"*.sst": false, "db/*.log": false, "wal": false, "wal/": false, "al/1.log": false,
	} {
		if Matches(pattern, "db/wal/1.log") != want {
			t.Errorf("%q: want %v", pattern, want)
		}
	}
}
