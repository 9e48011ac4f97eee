package vdso

import (
	"bytes"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"slices"
)

// A layout has the positions in the kernel's vDSO, which is the same for all its 64-bit processes.
type layout struct {
	header []byte // the ELF header, by which another vDSO is recognized
	patch  int64  // position of the patch
	hooks  []hook // that of clock_gettime is the last
}

// A hook redirects the function at the position entry to the position target.
type hook struct{ entry, target int64 }

func (h hook) code() []byte { return jump(h.entry, h.target) }

func (l *layout) clockGettime() hook { return l.hooks[len(l.hooks)-1] }

// splitsHook reports whether a thread at this position would continue in the middle of a hook's jump.
func (l *layout) splitsHook(position int64) bool {
	return slices.ContainsFunc(l.hooks, func(h hook) bool { return h.entry < position && position < h.entry+jumpSize })
}

// ownLayout returns the layout of this process's vDSO.
func ownLayout() (*layout, error) {
	from, to, err := mapping(os.Getpid(), "[vdso]")
	if errors.Is(err, errNoMapping) {
		return nil, errors.New("the kernel gives processes no vDSO")
	} else if err != nil {
		return nil, err
	}
	mem, err := os.Open("/proc/self/mem")
	if err != nil {
		return nil, err
	}
	defer mem.Close()
	image := make([]byte, to-from)
	if _, err := mem.ReadAt(image, from); err != nil {
		return nil, err
	}
	l, err := parseLayout(image)
	if err != nil {
		return nil, fmt.Errorf("the kernel's vDSO: %w", err)
	}
	return l, nil
}

// parseLayout returns the layout of a vDSO. The patch lies behind the part that programs load. That
// space has at most the section headers, which only debuggers read.
func parseLayout(image []byte) (*layout, error) {
	const headerSize, alignment = 64, 16
	file, err := elf.NewFile(bytes.NewReader(image))
	if err != nil {
		return nil, err
	}
	l := &layout{header: image[:headerSize], patch: int64(len(image)-len(patch)) &^ (alignment - 1)}
	var base uint64 // address of the image's first byte in its symbols
	for _, p := range file.Progs {
		if p.Type != elf.PT_LOAD {
			continue
		}
		if base = p.Vaddr - p.Off; int64(p.Off+p.Filesz) > l.patch {
			return nil, fmt.Errorf("its last page lacks room for %d bytes of code", len(patch))
		}
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return nil, err
	}
	for _, f := range []struct {
		name string
		at   int64
	}{{"__vdso_time", timeAt}, {"__vdso_gettimeofday", gettimeofdayAt}, {"__vdso_clock_gettime", clockGettimeAt}} {
		i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == f.name })
		if i < 0 {
			return nil, fmt.Errorf("it lacks the function %s", f.name)
		}
		entry, size := int64(symbols[i].Value-base), int64(symbols[i].Size)
		if size < jumpSize && (entry%alignment != 0 || !isPadding(image[entry+size:])) {
			return nil, fmt.Errorf("its function %s has only %d bytes, and a jump needs %d", f.name, size, jumpSize)
		}
		l.hooks = append(l.hooks, hook{entry, l.patch + f.at})
	}
	return l, nil
}

// isPadding reports whether code begins with int3 or a nop, with which assemblers align the next function.
func isPadding(code []byte) bool {
	code = bytes.TrimLeft(code, "\x66\x2e") // prefixes of long nops
	return slices.ContainsFunc([]string{"\xcc", "\x90", "\x0f\x1f"}, func(p string) bool { return bytes.HasPrefix(code, []byte(p)) })
}
