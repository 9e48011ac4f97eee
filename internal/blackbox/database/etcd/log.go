package etcd

import (
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc/grpclog"

	"github.com/torture-harness/torture/internal/histories/secret"
)

// init gives gRPC a logger that masks secrets. It obeys the variables by which gRPC's own logger selects its entries.
func init() {
	outputs := []io.Writer{io.Discard, io.Discard, io.Discard}
	least := slices.Index([]string{"info", "warning"}, strings.ToLower(os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL")))
	if least < 0 {
		least = len(outputs) - 1
	}
	outputs[least] = secret.LogWriter{To: os.Stderr} // it also gets the entries of higher severity
	verbosity, _ := strconv.Atoi(os.Getenv("GRPC_GO_LOG_VERBOSITY_LEVEL"))
	grpclog.SetLoggerV2(grpclog.NewLoggerV2WithVerbosity(outputs[0], outputs[1], outputs[2], verbosity))
}
