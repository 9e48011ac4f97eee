package compose

import (
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// upgrade returns the next version that x-torture.upgrade declares. A string or a number stands for an image.
func (v setting) upgrade() *system.Upgrade {
	if v.s.kind == treat.Bystander {
		v.r.noteOnce("upgrade of "+v.s.Name, v.s.at(v.path...), "service %s is a bystander, so it is not upgraded. To upgrade it, pass --treat %[1]s=internal", v.s.Name)
		return nil
	}
	if _, short := v.value.(string); short || v.isNumber() {
		return &system.Upgrade{Image: system.Image{Ref: v.imageName(), Platform: v.s.Platform}}
	}
	var u system.Upgrade
	for key, m := range v.members("image", "recipe", "command", "environment") {
		switch key {
		case "image":
			u.Image.Ref, u.Image.Platform = m.imageName(), v.s.Platform
		case "recipe":
			u.Image.Recipe, u.Image.Platform = m.recipe(), v.s.Platform
		case "command":
			u.Command = m.serviceCommand()
		case "environment":
			u.Env = m.variables()
		}
	}
	return &u
}

func (v setting) isNumber() bool { return listedIn("!!int !!float", v.s.at(v.path...).node.Tag) }

// imageName returns the name or the tag of an image. A number keeps its spelling, so that 16.10 does not become 16.1.
func (v setting) imageName() string {
	if v.isNumber() {
		return v.s.at(v.path...).node.Value
	}
	return v.text()
}

// serviceCommand returns the words of a command. As in the key command of a service, a string is split, and gets no shell.
func (v setting) serviceCommand() []string {
	if _, isText := v.value.(string); !isText {
		return v.words()
	}
	var words types.ShellCommand
	err := words.DecodeMapstructure(v.value)
	v.want(err == nil && len(words) > 0, "a command whose quotes are closed, or a list of its words")
	return words
}
