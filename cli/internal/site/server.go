package site

import (
	"errors"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"sync"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/report"
)

// A Server serves a store. It lists the store anew for each request, and writes nothing.
type Server struct {
	Store  string
	Limits store.Limits
	// Choose returns those runs that a filter's target, verdict and time select, the oldest first.
	Choose func(runs []store.Summary, f Filter) ([]store.Summary, error)
	// Verdicts are the values of Filter.Verdict, and Verdict returns the words for that of a run.
	Verdicts []string
	Verdict  func(store.Summary) string

	digests sync.Map // by the name of a run
}

// filesPrefix precedes the path of a file within the store.
const filesPrefix = "/files/"

// storedPolicy applies to the pages in a store, which may come from anybody. The sandbox gives each an origin
// of its own, so that its script cannot read the store, and it can load nothing.
const storedPolicy = "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:; form-action 'none'"

// ServeHTTP answers a request for the index, a hunt, a folder or a file.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
	w.Header().Set("Cache-Control", "no-cache")
	name, isFile := strings.CutPrefix(r.URL.Path, filesPrefix)
	switch {
	case !isLoopback(r.Host): // a web page could point its own name at this address
		http.Error(w, "this server answers only to localhost and its address", http.StatusForbidden)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		http.Error(w, "this server changes nothing", http.StatusMethodNotAllowed)
	case r.URL.Path == "/":
		s.index(w, r)
	case r.URL.Path == "/hunt":
		s.hunt(w, r)
	case isFile:
		s.file(w, r, strings.TrimSuffix(name, "/"))
	default:
		http.NotFound(w, r)
	}
}

func isLoopback(hostPort string) bool {
	host := (&url.URL{Host: hostPort}).Hostname()
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// fileLink returns the address of a file in the store.
func fileLink(elements ...string) string {
	return (&url.URL{Path: filesPrefix + path.Join(elements...)}).EscapedPath()
}

// stat describes a file of the store. It fails for a path that has a link, since that could lead outside.
func (s *Server) stat(name string) (info fs.FileInfo, err error) {
	if !fs.ValidPath(name) || name == "." || strings.Contains(name, `\`) {
		return nil, fs.ErrNotExist
	}
	files, elements := os.DirFS(s.Store), strings.Split(name, "/")
	for i := range elements {
		if info, err = fs.Lstat(files, path.Join(elements[:i+1]...)); err != nil || !info.IsDir() && !info.Mode().IsRegular() {
			return nil, fs.ErrNotExist
		}
	}
	return info, nil
}

// isServed reports whether a folder of the store is a run, or has hunts. A store may be a folder with other files.
func (s *Server) isServed(folder string) bool {
	_, err := s.stat(folder + "/" + store.ManifestName)
	return err == nil || folder == store.HuntsName || folder == store.AnomaliesName
}

// file serves a file or a folder of a run. Only pages are served as HTML.
func (s *Server) file(w http.ResponseWriter, r *http.Request, name string) {
	top, _, _ := strings.Cut(name, "/")
	info, err := s.stat(name)
	if err != nil || !s.isServed(top) {
		http.NotFound(w, r)
		return
	}
	if info.IsDir() {
		s.folder(w, name)
		return
	}
	if isPrivate(name) {
		http.Error(w, "this file may have secrets, so only its owner can read it. Open it in the run's directory", http.StatusForbidden)
		return
	}
	f, err := store.Dir(s.Store).Open(name)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer f.Close()
	kind := "text/plain; charset=utf-8"
	switch path.Ext(name) {
	case ".html":
		kind = "text/html; charset=utf-8"
	case ".zst", ".gz", ".tar":
		kind = "application/octet-stream"
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Content-Security-Policy", storedPolicy)
	if links := linksOf(name); links != "" {
		serveWithLinks(w, r, f, info, links)
		return
	}
	switch text, isLog, err := s.maskedLog(name, f); {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case isLog:
		http.ServeContent(w, r, "", info.ModTime(), strings.NewReader(text))
	default:
		http.ServeContent(w, r, "", info.ModTime(), f)
	}
}

// folderMax is the number of files in the page of a folder.
const folderMax = 5000

// folder lists the files in a folder and below it.
func (s *Server) folder(w http.ResponseWriter, name string) {
	type fileView struct {
		Name, Link string
		Size       int64
	}
	var files []fileView
	err := fs.WalkDir(os.DirFS(s.Store), name, func(file string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		if info, err := e.Info(); err == nil { // else a run in progress has removed it
			files = append(files, fileView{report.Plain(strings.TrimPrefix(file, name+"/"), 400), fileLink(file), info.Size()})
		}
		if len(files) == folderMax {
			return fs.SkipAll
		}
		return nil
	})
	answer(w, "folder", map[string]any{"Name": report.Plain(name, 400), "Files": files}, err)
}

// answer writes a page with a link to the index, or the error that has kept it from being made.
func answer(w http.ResponseWriter, template string, data any, err error) {
	page, unrendered := render(template, data)
	if err := errors.Join(err, unrendered); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	if template != "index" {
		page = withLinks(page, indexLink)
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(page) // the browser may have left
}
