package fileowner

import "testing"

func TestIDs(t *testing.T) {
	const (
		passwd = "root:x:0:0::/root:/bin/sh\n\napp:x:1000:100::/app:/bin/sh\n"
		groups = "root:x:0:\nstaff:x:50:app\n"
	)
	for user, want := range map[string][2]uint32{
		"": {0, 0}, "app": {1000, 100}, "1000": {1000, 100}, "7": {7, 0}, "7:8": {7, 8}, "app:staff": {1000, 50}, "stranger": {0, 0},
	} {
		if uid, gid := IDs(user, passwd, groups); [2]uint32{uid, gid} != want {
			t.Errorf("user %q is %d:%d, want %v", user, uid, gid, want)
		}
	}
}
