package volatile

import (
	"encoding/binary"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// The tests map files in a child process, the mapper. A page fault or munmap may lock the address space while
// it waits for the FUSE server. A server in the same process would hang for good if it needed that lock.
const (
	// mapperVariable makes the test program the mapper.
	mapperVariable = "TORTURE_TEST_MAPPER"
	// mapperSocket is the descriptor on which the mapper receives files.
	mapperSocket = 3
)

// A mapRequest asks the mapper to make a mapping and write to it, or to remove one.
type mapRequest struct {
	ID     mapping
	Remove bool
	Data   []byte // what a new mapping writes
	At     int    // the offset of Data
	Msync  int    // the flags of an msync before the removal; 0: no msync
}

// A mapping identifies a shared mapping of the mapper.
type mapping int

// mapper is the connection to that process.
var mapper struct {
	sync.Mutex
	socket   int
	requests *gob.Encoder
	errors   *gob.Decoder // has a string for each request, which is empty after a success
	last     mapping
}

// TestMain starts the mapper before any mount, so that it inherits no file of a disk.
func TestMain(m *testing.M) {
	if os.Getenv(mapperVariable) != "" {
		serveMappings()
		return
	}
	if err := startMapper(); err != nil {
		fmt.Fprintln(os.Stderr, "start the mapper:", err)
		os.Exit(1)
	}
	m.Run()
}

// startMapper starts the child process, which ends with this one.
func startMapper() error {
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	theirs := os.NewFile(uintptr(sockets[1]), "socket of the mapper")
	defer theirs.Close()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), mapperVariable+"=1"), []*os.File{theirs}
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	mapper.socket, mapper.requests, mapper.errors = sockets[0], gob.NewEncoder(in), gob.NewDecoder(out)
	return errors.Join(inErr, outErr, cmd.Start())
}

// serveMappings answers requests until the standard input ends.
func serveMappings() {
	requests, answers := gob.NewDecoder(os.Stdin), gob.NewEncoder(os.Stdout)
	files, memory := map[mapping]int{}, map[mapping][]byte{}
	serve := func(r mapRequest) (err error) {
		if r.Remove {
			if r.Msync != 0 {
				err = unix.Msync(memory[r.ID], r.Msync)
			}
			// On kernels without FOPEN_NOFLUSH, a close sends dirty pages, and fails after a power loss. So it comes last.
			defer unix.Close(files[r.ID])
			return errors.Join(err, unix.Munmap(memory[r.ID]))
		}
		if files[r.ID], err = receiveFile(); err != nil {
			return err
		}
		if memory[r.ID], err = unix.Mmap(files[r.ID], 0, r.At+len(r.Data), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err == nil {
			copy(memory[r.ID][r.At:], r.Data)
		}
		return err
	}
	for {
		var r mapRequest
		if requests.Decode(&r) != nil {
			return
		}
		failure := ""
		if err := serve(r); err != nil {
			failure = err.Error()
		}
		if answers.Encode(failure) != nil {
			return
		}
	}
}

// receiveFile returns the next descriptor that was sent to the mapper.
func receiveFile() (int, error) {
	control := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(mapperSocket, []byte{0}, control, 0)
	if err != nil {
		return -1, err
	}
	_, rights, _, err := unix.ParseOneSocketControlMessage(control[:n])
	if err != nil {
		return -1, err
	}
	return int(binary.NativeEndian.Uint32(rights)), nil
}

// askMapper returns the error of a request. The caller must hold the lock of mapper.
func askMapper(r mapRequest) error {
	var failure string
	if err := mapper.requests.Encode(r); err != nil {
		return err
	}
	if err := mapper.errors.Decode(&failure); err != nil || failure == "" {
		return err
	}
	return errors.New(failure)
}

// mapped returns a shared mapping of the file fd through which it has written.
func (r *rig) mapped(fd int, data []byte, at int) mapping {
	mapper.Lock()
	defer mapper.Unlock()
	mapper.last++
	r.ok(unix.Sendmsg(mapper.socket, []byte{0}, unix.UnixRights(fd), nil, 0))
	r.ok(askMapper(mapRequest{ID: mapper.last, Data: data, At: at}))
	return mapper.last
}

// unmap removes the mapping. Unless msync is 0, it first calls msync with those flags.
func (m mapping) unmap(msync int) error {
	mapper.Lock()
	defer mapper.Unlock()
	return askMapper(mapRequest{ID: m, Remove: true, Msync: msync})
}

// store writes through a shared mapping, and removes the mapping.
func (r *rig) store(fd int, data []byte, at, msync int) {
	r.ok(r.mapped(fd, data, at).unmap(msync))
}
