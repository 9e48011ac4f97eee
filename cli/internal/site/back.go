package site

import (
	"bytes"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"

	"github.com/torture-harness/torture/histories/store"
)

// headSize is the number of bytes at the beginning of a stored page in which its links are placed.
const headSize = 64 << 10

// indexLink leads from a page to the list of runs.
const indexLink = `<a href="/">all runs</a>`

// withLinks returns a page with links at the beginning of its navigation, or else of its body.
func withLinks(page []byte, links string) []byte {
	for _, place := range []struct{ after, markup string }{
		{`<nav aria-label="sections">`, links},
		{"<body>", "<p>" + links + "</p>"},
	} {
		if i := bytes.Index(page, []byte(place.after)); i >= 0 {
			i += len(place.after)
			return slices.Concat(page[:i], []byte(place.markup), page[i:])
		}
	}
	return page
}

// linksOf returns the links that the server adds to a file of the store, or "". A stored page cannot have them
// itself, since it must work without a server.
func linksOf(name string) string {
	isReport, _ := path.Match("*/"+store.ReportName, name) // the patterns are valid
	isHunt, _ := path.Match(store.HuntsName+"/*/"+HuntPageName, name)
	switch {
	case isReport:
		return indexLink + ` <a href="` + template.HTMLEscapeString(fileLink(path.Dir(name))) + `/">files</a>`
	case isHunt:
		return indexLink
	}
	return ""
}

// serveWithLinks serves a stored page with links, without holding all of it in memory.
func serveWithLinks(w http.ResponseWriter, r *http.Request, page io.Reader, info fs.FileInfo, links string) {
	changed := info.ModTime().UTC().Format(http.TimeFormat)
	w.Header().Set("Last-Modified", changed)
	if r.Header.Get("If-Modified-Since") == changed {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	head, err := io.ReadAll(io.LimitReader(page, headSize))
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = io.Copy(w, io.MultiReader(bytes.NewReader(withLinks(head, links)), page)) // the browser may have left
}
