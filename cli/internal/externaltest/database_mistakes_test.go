package externaltest

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestMistakenFlags(t *testing.T) {
	short.Skip(t, "many whole commands")
	t.Parallel()
	for args, says := range map[string]string{
		"--at 127.0.0.1:3306":                                                         "--at mysql://USER@127.0.0.1:3306/DATABASE",
		"--at app:MadeUp-1@127.0.0.1:5432":                                            "--at postgres://USER@HOST/DATABASE",
		"--at mongodb://app:MadeUp-2@127.0.0.1":                                       "no built-in client for mongodb://",
		"--at postgres://app:MadeUp-3/x@127.0.0.1/app":                                "%2F",
		"--at postgres://app:MadeUp-4@127.0.0.1/app?sslmod=require":                   "unknown parameter sslmod",
		"--at 127.0.0.1:1 --client Host=127.0.0.1;Password=MadeUp-10":                 "does not read this form",
		"--at 127.0.0.1:1,password=MadeUp-11,ssl=True --client ./client":              "Leave out --client",
		"--at redis://127.0.0.1,127.0.0.1:6379":                                       "named twice",
		"--at redis://127.0.0.1?isolation=serializable":                               "no isolation levels",
		"--at redis://127.0.0.1 --client ./client":                                    "Leave out --client",
		"--at redis://127.0.0.1 --generator ./generator":                              "--generator needs a client program",
		"--at etcd://127.0.0.1 --workload kafka":                                      "it has set, register",
		"--at 127.0.0.1:6379 --client redis://:MadeUp-5@127.0.0.1":                    "has hosts too",
		`--at postgres://app:MadeUp-7"x'y@127.0.0.1/app?a=b`:                          "unknown parameter a",
		"--at 127.0.0.1:1 --at postgres://app:MadeUp-8,x@127.0.0.1 --client ./client": "want HOST:PORT",
		"--at redis://127.0.0.1 postgres://app:MadeUp-9%40'x@127.0.0.1":               "unexpected argument",
		"--image redis --client redis+sentinel://":                                    "no Sentinels",
		"--image redis":                                     "--client postgres://USER@/DATABASE",
		"--image redis --client redis://db":                 "takes no host",
		"--image redis --client redis:// --client-in redis": "--client-in runs a client program",
		"redis --client redis://:MadeUp-6@":                 "has its own client",
	} {
		d := clitest.Run(t, append([]string{"run", "--dry-run"}, strings.Fields(args)...)...)
		d.Stderr = strings.Join(strings.Fields(d.Stderr), " ")
		if d.Want(t, clitest.ExitUsage, says); clitest.MadeUp.MatchString(d.Stdout + d.Stderr) {
			t.Errorf("%s: the output has the password:\n%s", args, d)
		}
	}
}

func TestVariantThatTheClientLacks(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	runAt(t, s.URL, "--workload", "watch", "--variants", "slow-watchers").Want(t, clitest.ExitFailed, "built-in client cannot serve")
}

func TestWrongProtocol(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	for _, p := range protocols[1:] {
		t.Run(string(p.name), func(t *testing.T) {
			t.Parallel()
			d := runAt(t, string(p.name)+"://app:secret@"+s.Address+"/app")
			d.Want(t, clitest.ExitFailed, "speak", "scheme")
		})
	}
}
