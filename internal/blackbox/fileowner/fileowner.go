// Package fileowner finds the owner of a file that must belong to a container's user. On macOS, Docker Desktop shows
// the host's files as that user's, so the copies of bind mounts need that owner too.
package fileowner

import (
	"math"
	"strconv"
	"strings"
)

// ContainerUser stands for the container's user in the UID of a system.File. Linux gives this ID to no user.
const ContainerUser = math.MaxUint32

// IDs returns the IDs of a container's user, which has the form USER[:GROUP]. passwd and groups are the container's
// /etc/passwd and /etc/group. An unknown name stands for root.
func IDs(user, passwd, groups string) (uid, gid uint32) {
	user, group, _ := strings.Cut(user, ":")
	uid, gid = lookUp(passwd, user)
	if group != "" {
		gid, _ = lookUp(groups, group)
	}
	return uid, gid
}

// lookUp returns the third and the fourth field of the line that has key as its name or its ID.
// Without such a line, a key that is a number is the ID.
func lookUp(table, key string) (id, next uint32) {
	for line := range strings.Lines(table) {
		if f := strings.Split(strings.TrimSpace(line), ":"); len(f) >= 4 && (f[0] == key || f[2] == key) {
			return number(f[2]), number(f[3])
		}
	}
	return number(key), 0
}

func number(text string) uint32 {
	n, _ := strconv.ParseUint(text, 10, 32) // 0 for a name
	return uint32(n)
}
