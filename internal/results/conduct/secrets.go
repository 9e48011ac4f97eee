package conduct

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	reasons "github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
)

// secretsOf returns the secrets that a run must not show. It returns nil for torture's own nodes, which have none.
// From then on, the logs of libraries are masked for them too.
func secretsOf(tr *run.Trial) *secret.Set {
	if tr.System == nil {
		return nil
	}
	secrets := realsystem.Secrets(tr.System, nil)
	secrets.MaskInLogs()
	return secrets
}

// maskedResult returns r without secrets in the texts that may quote a log or a program. The verdict, the kinds of
// anomalies and their ops stay the same.
func maskedResult(r checker.Result, secrets *secret.Set) checker.Result {
	if secrets == nil {
		return r
	}
	r.Reasons = slices.Clone(r.Reasons)
	for i := range r.Reasons {
		r.Reasons[i].Why = secrets.Text(r.Reasons[i].Why)
	}
	if why, ok := r.Stats[reasons.UndecidedStat].(string); ok {
		r.Stats = maps.Clone(r.Stats)
		r.Stats[reasons.UndecidedStat] = secrets.Text(why)
	}
	r.Why, r.Checked, r.Unchecked = secrets.Text(r.Why), secrets.Texts(r.Checked), secrets.Texts(r.Unchecked)
	r.Anomalies, r.Permitted, r.Parts = slices.Clone(r.Anomalies), slices.Clone(r.Permitted), slices.Clone(r.Parts)
	for _, anomalies := range [][]checker.Anomaly{r.Anomalies, r.Permitted} {
		for i, a := range anomalies {
			a.Why, a.Key, a.Steps, a.Log = secrets.Text(a.Why), secrets.Text(a.Key), secrets.Texts(a.Steps), secrets.Texts(a.Log)
			a.Facts = maps.Clone(a.Facts)
			for name, value := range a.Facts {
				a.Facts[name] = json.RawMessage(secrets.JSON(value))
			}
			anomalies[i] = a
		}
	}
	for i, part := range r.Parts {
		r.Parts[i] = maskedResult(part, secrets)
	}
	return r
}

// maskedLogger returns a logger that masks its messages and fields before it passes them to log.
func maskedLogger(log *zap.Logger, secrets *secret.Set) *zap.Logger {
	if secrets == nil {
		return log
	}
	return log.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core { return maskingCore{core, secrets} }))
}

type maskingCore struct {
	zapcore.Core
	secrets *secret.Set
}

func (c maskingCore) With(fields []zapcore.Field) zapcore.Core {
	return maskingCore{c.Core.With(c.masked(fields)), c.secrets}
}

func (c maskingCore) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if !c.Enabled(e.Level) {
		return checked
	}
	return checked.AddCore(e, c)
}

// Write asks the inner core again which of its outputs take the entry, since they have different levels.
func (c maskingCore) Write(e zapcore.Entry, fields []zapcore.Field) error {
	e.Message = c.secrets.Text(e.Message)
	c.Core.Check(e, nil).Write(c.masked(fields)...)
	return nil
}

func (c maskingCore) masked(fields []zapcore.Field) []zapcore.Field {
	fields = slices.Clone(fields)
	for i, f := range fields {
		switch f.Type {
		case zapcore.StringType:
			fields[i].String = c.secrets.Text(f.String)
		case zapcore.ByteStringType:
			fields[i] = zap.String(f.Key, c.secrets.Text(string(f.Interface.([]byte))))
		case zapcore.ErrorType:
			fields[i] = zap.NamedError(f.Key, c.secrets.Error(f.Interface.(error)))
		case zapcore.ArrayMarshalerType, zapcore.ObjectMarshalerType, zapcore.ReflectType, zapcore.StringerType:
			fields[i] = c.maskedValue(f)
		}
	}
	return fields
}

// maskedValue masks the strings in the JSON form of a field. It returns f itself if these have no secret.
func (c maskingCore) maskedValue(f zapcore.Field) zapcore.Field {
	encoder := zapcore.NewMapObjectEncoder()
	f.AddTo(encoder)
	plain, err := json.Marshal(encoder.Fields[f.Key])
	if err != nil {
		return zap.String(f.Key, c.secrets.Text(fmt.Sprint(f.Interface)))
	}
	if masked := c.secrets.JSON(plain); !bytes.Equal(masked, plain) {
		return zap.Reflect(f.Key, json.RawMessage(masked))
	}
	return f
}
