package conduct

import (
	"bytes"
	"context"
	"errors"
	"net/url"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/all"
)

func TestLoggerMasksEachKindOfField(t *testing.T) {
	const password = "Made-up7"
	for _, f := range []zap.Field{
		zap.String("string", password), zap.ByteString("bytes", []byte(password)), zap.Error(errors.New(password)),
		zap.Strings("array", []string{password}), zap.Errors("errors", []error{errors.New(password)}), zap.Dict("object", zap.String("a", password)),
		zap.Any("any", struct{ A string }{password}), zap.Stringer("stringer", &url.URL{Path: password}),
	} {
		var out bytes.Buffer
		core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.AddSync(&out), zap.InfoLevel)
		log := maskedLogger(zap.New(core), secret.New(secret.Sources{Values: []string{password}}))
		log.With(f).Info(password, f)
		if got := out.String(); strings.Contains(got, password) || strings.Count(got, secret.Mask) != 3 {
			t.Errorf("%s: the log has %s", f.Key, got)
		}
	}
}

func TestFailedRemovalIsMasked(t *testing.T) {
	place := run.Simulator()
	place.Name = "elsewhere"
	place.Launch = func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
		return unclosable{tr.Simulated(), remains{}}, nil
	}
	var said string
	c := &Conductor{Targets: all.Targets(), Places: []run.Place{place}, Store: t.TempDir(), Say: func(s string) { said += s }}
	tr, err := c.Trial(named(t, c, "total"), store.Manifest{World: place.Name, Seed: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	o, err := c.do(t.Context(), tr, nil, secret.New(secret.Sources{Values: []string{remains{}.Error()}}))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{said, o.RemovalError} {
		if !strings.Contains(text, "verdict: "+secret.Mask) {
			t.Errorf("got %q, want the masked error", text)
		}
	}
}
