// Command recall measures how many published bugs of real systems a blind hunt finds.
// docs/internals/recall.md describes the method. Run it in the repository's root.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

func main() {
	log.SetFlags(log.Ltime)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := recall(ctx)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func recall(ctx context.Context) error {
	b := &benchmark{prepared: map[string]string{}}
	flag.StringVar(&b.torture, "torture", "./torture", "the `executable` to measure")
	flag.StringVar(&b.store, "store", "recall-runs", "`folder` of the results; a second call continues from it")
	flag.DurationVar(&b.limit, "for", 30*time.Minute, "longest time of each release's hunt")
	flag.Uint64Var(&b.first, "first", 0, "first `seed` of each hunt")
	flag.BoolVar(&b.hunts, "hunt", true, "hunt the releases that have time left")
	flag.BoolVar(&b.controls, "control", true, "perform the missing replays on fixed releases")
	only := flag.String("only", "", "`releases` between commas, such as etcd-3.5.0,nats (default: all)")
	bugs := flag.String("bugs", "", "`numbers` between commas of the bugs to await, control and report (default: all)")
	aside := flag.Bool("aside", false, "take the releases that are set aside, instead of the others")
	asJSON := flag.Bool("json", false, "print JSON instead of Markdown")
	flag.Parse()

	selected, err := selectReleases(releases, commaList(*only), *aside)
	if err != nil {
		return err
	}
	if selected, err = selectBugs(selected, commaList(*bugs)); err != nil {
		return err
	}
	if flag.NArg() > 0 {
		return printCauses(selected, flag.Args())
	}
	if b.limit <= 0 {
		return fmt.Errorf("-for %v: want a positive time, such as 30m", b.limit)
	}
	if b.store, err = filepath.Abs(b.store); err != nil {
		return err
	}
	result, failed := b.measure(ctx, selected)
	if *asJSON {
		return errors.Join(failed, json.NewEncoder(os.Stdout).Encode(result))
	}
	fmt.Print(result.markdown())
	return failed
}

func commaList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// printCauses prints the bugs of one release that each stored run shows.
func printCauses(selected []release, dirs []string) error {
	if len(selected) != 1 {
		return fmt.Errorf("%s: name the run's release with -only", dirs[0])
	}
	for _, dir := range dirs {
		r, err := openRun(dir)
		if err != nil {
			return err
		}
		causes, unexplained := attribute(r, selected[0].bugs)
		fmt.Printf("%s: %s\n", dir, r.result.Verdict)
		for _, b := range selected[0].bugs {
			if causes[b.id] != "" {
				fmt.Printf("  %s: %s\n", b.id, causes[b.id])
			}
		}
		if len(unexplained) > 0 {
			fmt.Printf("  no listed bug: %s\n", strings.Join(unexplained, ", "))
		}
	}
	return nil
}
