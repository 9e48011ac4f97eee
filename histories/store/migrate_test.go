package store

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestManifestsAreMigratedByVersion(t *testing.T) {
	type flags = map[string]string
	for name, c := range map[string]struct {
		version int
		fields  string
		want    Manifest
	}{
		"the first names": {1, `"time_limit":5,"targets":"n2"`, Manifest{TimeLimit: 5, Aim: "n2"}},
		"a user's flag and setting": {3, `"flags":{"targets":"2"},"settings":{"time_limit":"1"},"targets":"n1"`,
			Manifest{Aim: "n1", Flags: flags{"targets": "2"}, Settings: flags{"time_limit": "1"}}},
		"the fields of old rules": {4, `"disk-version":1,"reads-back":true,"judges-deployment":true`, Manifest{}},
		"idempotency":             {4, `"target":"idempotency","flags":{"store":"seed"}`, Manifest{Target: "idempotency", Flags: flags{"replies": "memory"}}},
		"retry":                   {4, `"target":"retry","flags":{"schedule":"seed"}`, Manifest{Target: "retry", Flags: flags{"backoff": "fixed-steps"}}},
		"another target's flag":   {4, `"target":"mine","flags":{"store":"seed"}`, Manifest{Target: "mine", Flags: flags{"store": "seed"}}},
		"an aim at the followers": {4, `"aim":"kill=others; pause=brothers"`, Manifest{Aim: "kill=!primaries; pause=brothers"}},
		"the present version":     {ManifestVersion, `"target":"retry","flags":{"schedule":"seed"}`, Manifest{Target: "retry", Flags: flags{"schedule": "seed"}}},
	} {
		text := fmt.Sprintf(`{"version":%d,%s}`, c.version, c.fields)
		c.want.Version = c.version
		dir := Dir(t.TempDir())
		err := dir.SaveFile(ManifestName, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		got, err := dir.readManifest(Limits{})
		if err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
		s, err := readSchedule(strings.NewReader(`{"schedule":1,"run":`+text+"}\n"), "s.jsonl", Limits{})
		if err != nil || !reflect.DeepEqual(*s.Run, c.want) {
			t.Errorf("%s, in a schedule: got %+v, %v", name, s.Run, err)
		}
	}
}
