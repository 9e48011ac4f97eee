package debian

import (
	"strings"
	"testing"
)

func TestVersionsOfPackages(t *testing.T) {
	files := []string{"bash_5.2.15-2+b9_amd64.deb", "lock", "partial", "redis-server_5%3a7.0.15-1~deb12u5_amd64.deb", "g++_4%3a12.2.0-3_all.deb", "odd_$x_all.deb"}
	labels := map[string]string{"torture.recipe": "torture-redis"}
	for _, label := range Labels([]string{"redis-server", "g++", "virtual", "odd"}, files) {
		name, value, _ := strings.Cut(label, "=")
		labels[name] = value
	}
	if got, want := Packages(labels), "g++ 4:12.2.0-3, redis-server 5:7.0.15-1~deb12u5"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
