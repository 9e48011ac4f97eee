package cli

import (
	"errors"
	"log"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
	"go.opentelemetry.io/otel"
	"google.golang.org/grpc/grpclog"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// The loggers are global, so a process of its own performs a command, and then logs as libraries do.
func TestLogsOfLibraries(t *testing.T) {
	const envFile, entry = "TORTURE_TEST_LOGGING", "entry Hidden-inherited Hidden-declared Hidden-argument"
	if file := os.Getenv(envFile); file != "" {
		testApp([]string{"run", "--compose", file, "--client", "true --token Hidden-argument", "--store", t.TempDir()}).executeIn(nil)
		log.Print(entry)
		slog.Warn("login", "as", entry)
		logrus.Warn(entry)
		grpclog.Error(entry)
		grpclog.Warning(entry)
		grpclog.Info(entry) // below the level
		otel.Handle(errors.New(entry))
		return
	}
	t.Parallel()
	file := clitest.Write(t, "compose.yaml", "services: {db: {image: db, expose: [1], environment: [DB_PASSWORD=Hidden-declared]}}")
	env := []string{envFile + "=" + file, "TORTURE_DOCKER=", "API_TOKEN=Hidden-inherited", "GRPC_GO_LOG_SEVERITY_LEVEL=warning"}
	d := clitest.Start(t, clitest.Self(t), env, "-test.run=^"+t.Name()+"$").Wait(t)
	if strings.Contains(d.String(), "Hidden") || strings.Count(d.Stderr, "entry *** *** ***") != 6 {
		t.Errorf("want six masked entries, got\n%s", d)
	}
}
