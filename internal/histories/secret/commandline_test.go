package secret

import (
	"strings"
	"testing"
)

// These passwords are too short to be masked by their values.
func TestConnectionStringsShowNoPassword(t *testing.T) {
	for _, text := range []string{
		"host=db password = zq;j user=app", `user=app password='z\'q j'`, "host=db password=$zq", "app:z/q j@tcp(db)/shop", "app:z/qj@/shop",
		"cache:6380,ssl=True,password=z;qj", "cockroachdb://app:z/q j@db", "jdbc:mysql:loadbalance://app:z/q j@db",
	} {
		for _, args := range [][]string{{"--at", text}, {"--client=" + text}} {
			shown := strings.Join(New(Sources{Own: args}).Args(args), " ")
			if strings.ContainsAny(strings.NewReplacer("jdbc", "", "mysql", "").Replace(shown), "zqj") {
				t.Errorf("%q is shown as %s", args, shown)
			}
		}
	}
}
