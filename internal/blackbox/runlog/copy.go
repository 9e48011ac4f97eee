package runlog

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/torture-harness/torture/histories/store"
)

// Copy copies a log in the node's folder to another run's directory, and replaces each line by the result of change.
// change gets the line without its end. The lines of the copy keep their times.
func Copy(from, to store.Dir, node, name string, change func(line string) string) error {
	in, err := from.OpenNode(node, name)
	if err != nil {
		return err
	}
	defer in.Close()
	offsets, times := readTimes(from, node, name)
	var text, arrivals strings.Builder
	var start int64 // of the line in the original
	for lines := bufio.NewReader(in); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		content := strings.TrimRight(line, "\r\n")
		changed := change(content) + line[len(content):]
		for ; len(offsets) > 0 && offsets[0] < start+int64(len(line)); offsets, times = offsets[1:], times[1:] {
			within := min(max(offsets[0]-start, 0), int64(len(changed)))
			fmt.Fprintln(&arrivals, int64(text.Len())+within, int64(times[0]))
		}
		text.WriteString(changed)
		start += int64(len(line))
	}
	if err != io.EOF {
		return err
	}
	err = appendTo(to, node, name, text.String())
	if arrivals.Len() > 0 {
		err = errors.Join(err, appendTo(to, node, name+TimesSuffix, arrivals.String()))
	}
	return err
}

func appendTo(dir store.Dir, node, name, text string) error {
	f, err := dir.NodeFile(node, name)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
