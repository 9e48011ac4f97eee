package compose

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/torture-harness/torture/internal/blackbox/fileowner"
	"github.com/torture-harness/torture/system"
)

func TestEncodings(t *testing.T) {
	const archive = `services:
  a:
    extends: {file: base.yaml, service: base}
    env_file: a.env
    command:
      - |
        ü
        $WORD
-- .env --
WORD=ö
-- a.env --
A=ä
-- base.yaml --
services:
  base: {image: i, user: é}
`
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	utf16 := func(order unicode.Endianness) func(string) string {
		return func(s string) string {
			s, _ = unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(crlf(s))
			return s
		}
	}
	for name, encode := range map[string]func(string) string{
		"crlf": crlf, "bom": func(s string) string { return "\ufeff" + s },
		"utf-16le": utf16(unicode.LittleEndian), "utf-16be": utf16(unicode.BigEndian),
	} {
		t.Run(name, func(t *testing.T) {
			enter(t, archive, encode)
			expect(t, `"command":["ü\nö\n"],"env":["A=ä"],"user":"é"`)
			enter(t, "services:\n  a:\n    image: i\n    gpus: all\n", encode)
			expect(t, "compose.yaml:4: gpus is not supported")
		})
	}
	enter(t, "services:\n\ta: {image: i}\n", nil)
	expect(t, "compose.yaml:2: invalid YAML")
	enter(t, "services:\n  a:\n    image: i\n    user: a:\u00a0b\n    expose: [80]\n", nil)
	expect(t, `"user":"a:`)
	enter(t, archive, strings.NewReplacer("ü", "\xfc").Replace)
	expect(t, "compose.yaml:7: the encoding is unknown")
}

func expect(t *testing.T, want string) {
	t.Helper()
	if got := read(t); !strings.Contains(got, want) {
		t.Errorf("got\n%.1000s\nwant a part %s", got, want)
	}
}

func TestBindMounts(t *testing.T) {
	link := func(to string) func() error { return func() error { return os.Symlink(to, "src/link") } }
	for _, c := range []struct {
		name    string
		prepare func() error
		want    string
	}{
		{"executable", func() error { return os.Chmod("src/file", 0o755) }, `"/app/file","mode":493`},
		{"binary", func() error { return os.WriteFile("src/file", []byte("\xff\r\n"), 0) }, `{"base64":"/w0K"}`},
		{"link", link("file"), `"/app/link","mode":420,"content":"text\n"`},
		{"link outside", link("../compose.yaml"), "leaves the mount"},
		{"cyclic link", link("."), "is cyclic"},
		{"large", func() error { return os.Truncate("src/file", bytesMax+1) }, "compose.yaml:1: DIR/src cannot be copied: the limit"},
		{"many", func() (err error) {
			for i := 0; i < filesMax && err == nil; i++ {
				err = os.WriteFile(fmt.Sprint("src/", i), nil, 0o644)
			}
			return err
		}, "the limit"},
		{"socket", func() error {
			l, err := net.ListenUnix("unix", &net.UnixAddr{Name: "src/socket"})
			if err != nil {
				return err
			}
			l.SetUnlinkOnClose(false)
			return l.Close()
		}, "neither a file nor a directory"},
	} {
		t.Run(c.name, func(t *testing.T) {
			enter(t, "services: {a: {image: i, volumes: [./src:/app, ./data:/data]}}\n-- src/file --\ntext\n", nil)
			must(t, c.prepare())
			expect(t, c.want)
			if _, err := os.Stat("data"); err == nil {
				t.Error("Read has created the missing directory on the host")
			}
		})
	}
}

func TestOldDataIsNotCopied(t *testing.T) {
	for _, c := range []struct {
		service, imageVolume string
		copied               []string
		note                 string
	}{
		{"volumes: [./app/old:/data], x-torture: {data: /data/}", "", nil, "/data is in x-torture.data, so it gets a fresh volume"},
		{"volumes: [./app/old:/data:ro], x-torture: {data: /data}", "", nil, "/data is in x-torture.data"},
		{"volumes: [./app/old:/data], scale: 2", "/data", nil, "/data is a volume of the image, so it gets a fresh volume"},
		{"volumes: [./app:/app:ro], x-torture: {data: /app/old}", "", []string{"/app/", "/app/conf/", "/app/conf/c"}, "/app/old is in x-torture.data"},
		{"volumes: [./app:/app]", "/app/old", []string{"/app/", "/app/conf/", "/app/conf/c"}, "/app/old is a volume of the image"},
		{"volumes: [./app/old:/data, ./app/conf/c:/data/c]", "/data", []string{"/data/c"}, "/data is a volume of the image"},
		{"volumes: [./app/conf:/conf:ro]", "/conf", []string{"/conf/", "/conf/c"}, ""},
		{"volumes: [./app/conf:/conf]", "/data", []string{"/conf/", "/conf/c"}, "each node gets its own copy"},
	} {
		enter(t, "services: {a: {image: i, "+c.service+"}}\n-- app/old/log --\n-- app/conf/c --\n", nil)
		must(t, os.Truncate("app/old/log", 2*bytesMax))
		s, notes, err := ReadWithVolumes(t.Context(), "compose.yaml", func(system.Image) []string { return strings.Fields(c.imageVolume) })
		must(t, err)
		var copied []string
		for _, f := range s.Nodes[0].Files {
			copied = append(copied, f.Path)
		}
		if !slices.Equal(copied, c.copied) || !strings.Contains(strings.Join(notes, "\n"), c.note) {
			t.Errorf("%s: copies %q, want %q; notes %q, want %q", c.service, copied, c.copied, notes, c.note)
		}
	}
}

func TestCopiesKeepTheirOwner(t *testing.T) {
	enter(t, "services: {a: {image: i, volumes: [./conf:/conf:ro]}}\n-- conf/c --\n-- conf/.git/HEAD --\n", nil)
	uid := os.Getuid()
	if uid == 0 {
		uid = 1000
		must(t, os.Chown("conf/c", uid, uid))
	}
	s, _, err := Read(t.Context(), ".")
	must(t, err)
	if files := s.Nodes[0].Files; len(files) != 2 || int(files[1].UID) != max(uid, 0) {
		t.Errorf("got %+v, want /conf/ and a file of user %d", files, uid)
	}
	hostOS = "darwin"
	s, _, err = Read(t.Context(), ".")
	must(t, err)
	must(t, s.Validate())
	if files := s.Nodes[0].Files; files[0].UID != fileowner.ContainerUser || files[1].UID != fileowner.ContainerUser {
		t.Errorf("on macOS: got %+v, want files of the container's user", files)
	}
}
