// Package crashpoint names the activities of a node that have crash points of their own. They are the
// values of nemesis.Trigger.During.
package crashpoint

import "strings"

// Start is the start of a node's process, until the node answers.
const Start = "start"

// FirstStart is a start with empty data directories, until the system serves. The fault itself erases and starts its victims.
const FirstStart = "first-start"

const commandPrefix = "command:"

// Command returns the activity of the administrative command with that name.
func Command(name string) string { return commandPrefix + name }

// IsCommand reports whether the activity is that of a command.
func IsCommand(activity string) bool {
	return strings.HasPrefix(activity, commandPrefix) && activity != commandPrefix
}
