package cli

import (
	"log"

	"github.com/go-logr/stdr"
	"github.com/sirupsen/logrus"
	"go.opentelemetry.io/otel"

	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
)

// maskLibraries makes the global loggers of libraries mask secrets. args is the command line. The default logger of
// package slog writes to that of package log. The built-in client of etcd sets the logger of gRPC.
//
// A node keeps its loggers, since checkers read its log before it is masked.
func maskLibraries(args []string) {
	if len(args) > 0 && args[0] == "node" {
		return
	}
	secret.AlwaysMaskInLogs(func() *secret.Set { return realsystem.Secrets(nil, args) })
	log.SetOutput(secret.LogWriter{To: log.Writer()})
	logrus.SetOutput(secret.LogWriter{To: logrus.StandardLogger().Out})
	otel.SetLogger(stdr.New(log.Default()))
}
