package engine

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// A real engine sends the OOM event late too rarely for a test.
func TestOOMKilled(t *testing.T) {
	for name, c := range map[string]struct {
		code, limit          int
		flagged, event, want bool
	}{
		"flag in the state": {code: 137, flagged: true, want: true},
		"late event":        {code: 137, limit: 1 << 26, event: true, want: true},
		"kill from outside": {code: 137, limit: 1 << 26},
		"exit by itself":    {code: 1, limit: 1 << 26, event: true},
	} {
		cli := fakeEngine(t, func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasSuffix(r.URL.Path, "/events") {
				fmt.Fprintf(w, `{"State":{"ExitCode":%d,"OOMKilled":%v,"StartedAt":"1970-01-01T00:00:07Z"},"HostConfig":{"Memory":%d},"Config":{},"NetworkSettings":{}}`,
					c.code, c.flagged, c.limit)
				return
			}
			if got, want := r.FormValue("filters"), `{"container":{"node":true},"event":{"oom":true}}`; got != want {
				t.Errorf("%s: the events are filtered by %s, want %s", name, got, want)
			}
			if c.event && r.FormValue("since") == "7.000000000" {
				fmt.Fprintln(w, `{"Action":"oom"}`)
			}
			http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		if got := OOMKilled(t.Context(), cli, "node"); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
