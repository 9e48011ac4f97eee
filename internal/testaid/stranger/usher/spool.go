package main

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const spoolPause = 5 * time.Millisecond

// runCounter serves registers that only a clerk with the same directory can read and write.
func runCounter(dir string) {
	http.HandleFunc("/setup", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/{f}/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err != nil {
			return
		}
		name := filepath.Join(dir, rand.Text())
		publish(name+".request", r.PathValue("f")+" "+r.PathValue("key")+" "+string(value))
		for ; r.Context().Err() == nil; time.Sleep(spoolPause) {
			if answer, err := os.ReadFile(name + ".answer"); err == nil {
				_, _ = w.Write(answer) // the client may have left
				return
			}
		}
	})
	check(http.ListenAndServe(listen, nil))
}

// runClerk answers each request at most once. It keeps the registers in dir too.
func runClerk(dir string) {
	for ; ; time.Sleep(spoolPause) {
		names, err := filepath.Glob(filepath.Join(dir, "*.request"))
		check(err)
		for _, name := range names {
			text, err := os.ReadFile(name)
			check(errors.Join(err, os.Remove(name)))
			words := strings.SplitN(string(text), " ", 3)
			publish(strings.TrimSuffix(name, ".request")+".answer", apply(words[0], filepath.Join(dir, words[1]), words[2]))
		}
	}
}

// apply performs a read or a write of the register in a file, and returns the answer.
func apply(f, register, value string) string {
	if f == "write" {
		publish(register, value)
		return ""
	}
	stored, err := os.ReadFile(register)
	if errors.Is(err, fs.ErrNotExist) {
		return "null"
	} else if err != nil {
		log.Fatal(err)
	}
	return string(stored)
}

// publish writes a file that other processes see whole or not at all.
func publish(name, content string) {
	check(errors.Join(os.WriteFile(name+".part", []byte(content), 0o644), os.Rename(name+".part", name)))
}
