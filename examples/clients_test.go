package examples

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
)

// The IETF's draft makes the header Idempotency-Key a string of a structured field, which has quotes.
func TestClientsQuoteTheKey(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Header.Get("Idempotency-Key")) // which is JSON only with the quotes
	}))
	defer service.Close()
	for _, client := range []string{"orders/client.py", "payments/client.py"} {
		cmd := exec.Command("python3", client)
		cmd.Stdin = strings.NewReader(fmt.Sprintf(`{"f":"submit","key":"k0","value":{"idempotency-key":"k0-17"},"address":%q,"timeout":60}`, service.Listener.Addr()))
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), `"value": "k0-17"`) {
			t.Errorf("%s answers %s: %v", client, out, err)
		}
	}
}
