package share

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// The functions of this file mask JSON as text. So they keep all other members, also unknown ones.

const jsonString = `"(?:[^"\\]|\\.)*"`

var (
	// argsMember and settingsMember match the command line and the settings in a manifest.
	argsMember     = regexp.MustCompile(`"args": *(\[(?:` + jsonString + `|[\s,])*\])`)
	settingsMember = regexp.MustCompile(`"settings": *(\{(?:` + jsonString + `|[\s,:])*\})`)
	// recordedCommand matches the members of a hunt's record that may have a command line.
	recordedCommand = regexp.MustCompile(`"(?:command|repeat|error|why)": *` + jsonString)
)

// changeArgs changes the command line of each manifest in a JSON text.
func changeArgs(text []byte, change func([]string) []string) []byte {
	return argsMember.ReplaceAllFunc(text, func(member []byte) []byte {
		var args []string
		err := json.Unmarshal(argsMember.FindSubmatch(member)[1], &args)
		if err != nil || slices.Equal(args, change(args)) {
			return member
		}
		return append([]byte(`"args": `), histories.Encode(change(args))...)
	})
}

// maskManifests masks the command line and the settings of each manifest in a JSON text, and omits the commands of a drill.
func maskManifests(text []byte, secrets *secret.Set) []byte {
	text = changeArgs(omitInManifests(text), secrets.Args)
	return settingsMember.ReplaceAllFunc(text, func(member []byte) []byte {
		var settings map[string]string
		if json.Unmarshal(settingsMember.FindSubmatch(member)[1], &settings) != nil || maps.Equal(settings, secrets.Variables(settings)) {
			return member
		}
		return append([]byte(`"settings": `), histories.Encode(secrets.Variables(settings))...)
	})
}

// quotingMember matches the members of a result or a record that may quote the log of a node.
var quotingMember = regexp.MustCompile(`"(?:why|text|sentence|error|log|steps|explanation)": *(?:` + jsonString + `|\[(?:` + jsonString + `|[\s,])*\])`)

// maskQuotes masks the secrets that show by their position in those members. A stored run may have them there.
func maskQuotes(text []byte) []byte {
	secrets := envsecret.Set()
	return quotingMember.ReplaceAllFunc(text, func(member []byte) []byte { return secrets.Strings(member, secrets.Log) })
}

// maskRecord masks the record of a hunt.
func maskRecord(record []byte, secrets *secret.Set) []byte {
	return recordedCommand.ReplaceAllFunc(maskQuotes(secrets.JSON(record)), func(member []byte) []byte { return secrets.Strings(member, secrets.CommandLine) })
}

// copyOps copies a history or a schedule line by line, so that the copy of an incomplete one is incomplete in the same way.
func copyOps(from io.Reader, to store.Dir, name string, secrets *secret.Set) error {
	file, err := to.Append(name)
	if err != nil {
		return err
	}
	in, out := bufio.NewReader(from), bufio.NewWriter(file)
	for err == nil {
		var line []byte
		line, err = in.ReadBytes('\n')
		_, _ = out.Write(maskOp(line, secrets)) // Flush returns the error
	}
	if err == io.EOF {
		err = nil
	}
	return errors.Join(err, out.Flush(), file.Close())
}

// ofDrill is the process of the ops of a drill, as JSON.
var ofDrill = histories.Encode(drill.Kind.Process())

// maskOp masks a line of a history or a schedule as secret.Set.Op does, and omits the commands of a drill.
func maskOp(line []byte, secrets *secret.Set) []byte {
	if bytes.Contains(line, ofDrill) {
		line = drill.OmitInValue(line)
	}
	masked := maskManifests(line, secrets)
	if bytes.Equal(masked, line) && secrets.Text(string(line)) == string(line) {
		return line
	}
	var op histories.Op
	if json.Unmarshal(line, &op) != nil { // the head of a schedule, or a torn line
		return secrets.JSON(masked)
	}
	if op.Process.Client() { // its value may only look like a manifest
		return maskMember(line, "error", secrets)
	}
	return maskMember(maskMember(masked, "error", secrets), "value", secrets)
}

// maskMember masks a member of the object on a line.
func maskMember(line []byte, name string, secrets *secret.Set) []byte {
	value := jsontext.Field(bytes.TrimSpace(line), name)
	if value == nil {
		return line
	}
	return bytes.ReplaceAll(line, value, secrets.JSON(value))
}
