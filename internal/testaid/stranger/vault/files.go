package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"
	"time"
)

// headerSize is the size of a frame's checksum, length and sequence number.
const headerSize = 4 + 4 + 8

// frame returns the payload behind a header. The checksum also covers the name of the file, so
// a frame is valid in no other file.
func frame(file string, seq uint64, payload []byte) []byte {
	b := binary.BigEndian.AppendUint32(make([]byte, 4), uint32(len(payload)))
	b = append(binary.BigEndian.AppendUint64(b, seq), payload...)
	binary.BigEndian.PutUint32(b, checksum(file, b[4:]))
	return b
}

// unframe returns the content of the frame at the start of b, and reports whether it is intact.
func unframe(file string, b []byte) (seq uint64, payload []byte, intact bool) {
	if len(b) < headerSize {
		return 0, nil, false
	}
	end := headerSize + int64(binary.BigEndian.Uint32(b[4:]))
	if end > int64(len(b)) {
		return 0, nil, false
	}
	if *defect != noChecksum && binary.BigEndian.Uint32(b) != checksum(file, b[4:end]) {
		return 0, nil, false
	}
	return binary.BigEndian.Uint64(b[8:]), b[headerSize:end], true
}

func checksum(file string, b []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE([]byte(file)), crc32.IEEETable, b)
}

// replaceFile durably gives a file new content. A crash leaves the old content or the new one.
func replaceFile(path string, content []byte) error {
	temporary := path + ".tmp"
	if *defect == snapshotInPlace && filepath.Base(path) == snapshotFile {
		temporary = path
	}
	f, err := os.Create(temporary)
	if err != nil {
		return err
	}
	defer f.Close()
	write := func() error { return writeAt(f, content, 0) }
	sync := func() error { return syncFile(f) }
	rename := func() error { return os.Rename(temporary, path) }
	steps := []func() error{write, sync, rename}
	switch {
	case temporary == path:
		steps = []func() error{write, sync}
	case *defect == renameBeforeSync:
		steps = []func() error{write, rename, sync}
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return syncDirectory(filepath.Dir(path))
}

func writeAt(f *os.File, b []byte, offset int64) error {
	_, err := f.WriteAt(b, offset)
	if err != nil && *defect == ignoredWriteError {
		log.Print(err)
		return nil
	}
	return err
}

func syncFile(f *os.File) error {
	switch *defect {
	case retriedSync:
		for err := f.Sync(); err != nil; err = f.Sync() {
			log.Print(err, "; trying again")
			time.Sleep(10 * time.Millisecond)
		}
		return nil
	case syncTimeout:
		done := make(chan error, 1)
		go func() { done <- f.Sync() }()
		select {
		case err := <-done:
			return err
		case <-time.After(100 * time.Millisecond):
			log.Printf("the sync of %s is slow; going on", f.Name())
			return nil
		}
	}
	return f.Sync()
}

func syncDirectory(path string) error {
	if *defect == noDirectorySync {
		return nil
	}
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(syncFile(dir), dir.Close())
}
