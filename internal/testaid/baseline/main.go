// Command baseline compares the results of two builds of torture on the same histories, stored
// runs and simulated seeds. It uses only their command lines, so it works for any two revisions
// from 602fde86 on. docs/internals/tests.md#compare-two-builds describes it.
//
//	baseline [flags] BASE [NEW]
//
// BASE and NEW are executables or Git revisions. Without NEW, it builds the working tree. The
// current directory must be the root of the repository.
//
// It exits with 0 if at most the wording differs, with 1 if more does, and with 2 after an error.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// options are the flags and arguments of the command.
type options struct {
	base, next string   // executables or revisions; an empty one is the working tree
	root       string   // of the repository
	stores     []string // further folders with stored runs
	cache      string
	seeds      int
	bugSeeds   int
	only       *regexp.Regexp
	workers    int
	all        bool
}

func main() {
	o := options{root: ".", only: regexp.MustCompile("")}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	flag.IntVar(&o.seeds, "seeds", 200, "simulated seeds of each target")
	flag.IntVar(&o.bugSeeds, "bug-seeds", 2, "simulated seeds of each planted bug")
	flag.Func("runs", "also check the stored runs below this `folder`; can be repeated", func(dir string) error {
		o.stores = append(o.stores, dir)
		return nil
	})
	flag.Func("only", "compare only the cases whose names match this `regexp`, such as ^golden/ or ^seed/raft/", func(s string) (err error) {
		o.only, err = regexp.Compile(s)
		return err
	})
	flag.BoolVar(&o.all, "all", false, "print all differences, also those of wording")
	flag.IntVar(&o.workers, "workers", runtime.NumCPU(), "cases at once")
	flag.StringVar(&o.cache, "cache", filepath.Join(cache, "torture-baseline"), "`folder` for the builds and their results")
	flag.Parse()
	if flag.NArg() < 1 || flag.NArg() > 2 || o.workers < 1 {
		fmt.Fprintln(os.Stderr, "usage: baseline [flags] BASE [NEW], each an executable or a Git revision; NEW defaults to the working tree")
		flag.PrintDefaults()
		os.Exit(2)
	}
	o.base, o.next = flag.Arg(0), flag.Arg(1)

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	same, err := compare(ctx, o, os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "baseline:", err)
		os.Exit(2)
	}
	if !same {
		os.Exit(1)
	}
}

// compare runs all cases with both builds, and prints the differences to out. It reports whether
// the results are the same except for their wording.
func compare(ctx context.Context, o options, out, progress io.Writer) (same bool, err error) {
	base, err := newBuild(ctx, o.base, o.root, o.cache)
	if err != nil {
		return false, err
	}
	next, err := newBuild(ctx, o.next, o.root, o.cache)
	if err != nil {
		return false, err
	}
	cases, err := allCases(ctx, o, base)
	if err != nil {
		return false, err
	}
	cases = slices.DeleteFunc(cases, func(c testCase) bool { return !o.only.MatchString(c.name) })
	if len(cases) == 0 {
		return false, errors.New("there is no case to compare: check -only")
	}
	fmt.Fprintf(out, "- %s\n+ %s\n", base.program, next.program)

	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	comparisons := make([]comparison, len(cases))
	var taken atomic.Int64
	var workers sync.WaitGroup
	for range o.workers {
		workers.Go(func() {
			for ctx.Err() == nil {
				i := int(taken.Add(1)) - 1
				if i >= len(cases) {
					return
				}
				if i%200 == 0 {
					fmt.Fprintf(progress, "case %d of %d: %s\n", i+1, len(cases), cases[i].name)
				}
				var err error
				if comparisons[i], err = compareCase(ctx, cases[i], base, next); err != nil {
					fail(fmt.Errorf("%s: %w", cases[i].name, err))
				}
			}
		})
	}
	workers.Wait()
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	return report(out, comparisons, next.program, o.all), nil
}

func compareCase(ctx context.Context, c testCase, base, next build) (comparison, error) {
	was, err := base.result(ctx, c)
	if err != nil {
		return comparison{}, err
	}
	is, err := next.result(ctx, c)
	if err != nil {
		return comparison{}, err
	}
	return comparison{c, was.verdict(), differences(was, is)}, nil
}
