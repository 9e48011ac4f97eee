package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/targets"
)

// targetFlags are the flags that only one target has. Their values are of type targetFlag.
type targetFlags []*pflag.Flag

// addTargetFlags adds the flags that only t has to cmd, whose other flags must already be there.
// A flag of t replaces one of cmd with its name, so a later release cannot take that name from a user. Only an
// enum shares its name, with a flag that takes a value.
func (a *app) addTargetFlags(cmd *cobra.Command, t targets.Target) (added targetFlags) {
	fs := cmd.Flags()
	for _, flag := range t.Flags {
		own := &pflag.Flag{Name: flag.Name, Usage: targetFlagUsage(flag), Value: &targetFlag{flag, flag.Default}, DefValue: flag.Default}
		if flag.Type == "bool" {
			own.NoOptDefVal = "true"
		}
		other := a.commandFlag(cmd, flag.Name)
		if other != nil && (flag.Type != "enum" || other.NoOptDefVal != "") {
			*other = *own // pflag cannot remove a flag
			own, other = other, nil
		}
		added = append(added, own)
		if other != nil {
			other.Usage += fmt.Sprintf("; or %s (for a path of the same name, write ./%s)", own.Usage, flag.Values[len(flag.Values)-1])
			other.Value = &sharedFlag{Value: other.Value, enum: own, setEnum: func(s string) error { return setFlag(own, s) }}
			continue
		}
		if fs.Lookup(own.Name) == nil {
			fs.AddFlag(own)
		}
		help.General(own, "")
		complete(cmd, flag.Name, flag.Values...)
	}
	return added
}

// targetFlagUsage returns the description of a target's flag, with the values that it takes.
func targetFlagUsage(f targets.Flag) string {
	switch {
	case f.Type == "bool", f.Type == "text":
		return f.Doc
	case f.Type == "enum":
		return f.Doc + "; " + f.Takes()
	case f.Default == "0" || f.Default == "0s": // the help leaves out such a default
		return fmt.Sprintf("%s; %s to %s (default 0)", f.Doc, f.Min, help.Short(f.Max))
	}
	return fmt.Sprintf("%s; %s to %s", f.Doc, help.Short(f.Min), help.Short(f.Max))
}

// given returns the values of the flags that the user has set.
func (flags targetFlags) given() map[string]string {
	given := map[string]string{}
	for _, flag := range flags {
		if flag.Changed {
			given[flag.Name] = flag.Value.String()
		}
	}
	return given
}

// commandFlag returns the flag of cmd with this name, or nil. All commands share the flag
// --store. For it, cmd gets a copy, which the caller may change.
func (a *app) commandFlag(cmd *cobra.Command, name string) *pflag.Flag {
	if name == a.storeFlag.Name && cmd.Flags().Lookup(name) == nil {
		cmd.Flags().AddFlag(new(*a.storeFlag))
	}
	return cmd.Flags().Lookup(name)
}

// setFlag sets f as if the user had given it.
func setFlag(f *pflag.Flag, value string) error {
	if err := f.Value.Set(value); err != nil {
		return err
	}
	f.Changed = true
	return nil
}

// sharedFlag is a flag of a command, for a path, that has the same name as an enum of the target. A
// value of the enum is for the target, and any other one for the command. It implements pflag.Value.
type sharedFlag struct {
	pflag.Value                    // the command's
	enum        *pflag.Flag        // the target's
	setEnum     func(string) error // sets enum; it fails for a value that the enum lacks
	given       bool               // the command has got a value
}

func (f *sharedFlag) Set(s string) error {
	if f.setEnum(s) == nil {
		return nil
	}
	f.given = true
	return f.Value.Set(s)
}

// givenToCommand reports whether f has got a value that is not for the target.
func givenToCommand(f *pflag.Flag) bool {
	if shared, ok := f.Value.(*sharedFlag); ok {
		return shared.given
	}
	return f.Changed
}

// targetFlag is a flag that only one target has. It implements pflag.Value.
type targetFlag struct {
	targets.Flag
	value string
}

func (f *targetFlag) String() string { return f.value }
func (f *targetFlag) Type() string {
	return strings.NewReplacer("enum", "string", "text", "string").Replace(f.Flag.Type)
}

// Set parses and checks s. An invalid s leaves the value unchanged.
func (f *targetFlag) Set(s string) (err error) {
	s, err = f.Parse(s)
	if err == nil {
		f.value = s
	}
	return err
}
