// Package webui embeds and serves the web UI. The TypeScript sources are in src. "make web" builds
// them into dist, which is committed so that building the binary requires only Go. The web UI uses
// the same JSON API as other clients.
package webui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
)

//go:embed dist
var dist embed.FS

// policy lets the page load and ask nothing but its own coordinator, and run no script within its text. Previews of
// artifacts are data: images. Unlike a blob: URL, a data: URL does not have the page's origin.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// file is a built file as it is sent.
type file struct {
	kind         string // media type
	tag          string // of its content, for caches
	text, packed []byte // packed is text after gzip
}

// Page serves the built files.
type Page struct{ files map[string]file }

// New returns the page.
func New() (*Page, error) {
	p := &Page{files: map[string]file{}}
	packer := gzip.NewWriter(nil) // one for all files, since it takes a megabyte
	err := fs.WalkDir(dist, "dist", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := dist.ReadFile(name)
		if err != nil {
			return err
		}
		p.files[strings.TrimPrefix(name, "dist")], err = newFile(name, text, packer)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("page: %w", err)
	}
	return p, nil
}

func newFile(name string, text []byte, packer *gzip.Writer) (file, error) {
	sum := sha256.Sum256(text)
	f := file{kind: mediaType(name), tag: `"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`, text: text}
	var packed bytes.Buffer
	packer.Reset(&packed)
	if _, err := packer.Write(text); err != nil {
		return f, err
	}
	err := packer.Close()
	f.packed = packed.Bytes()
	return f, err
}

// mediaType does not ask the system for what a page needs, since some systems know other types.
func mediaType(name string) string {
	switch path.Ext(name) {
	case ".html":
		return "text/html; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".css":
		return "text/css; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	if kind := mime.TypeByExtension(path.Ext(name)); kind != "" {
		return kind
	}
	return "text/plain; charset=utf-8"
}

// Has reports whether there is a file at a path.
func (p *Page) Has(path string) bool {
	_, ok := p.files[indexOf(path)]
	return ok
}

func indexOf(path string) string {
	if path == "/" {
		return "/index.html"
	}
	return path
}

// ServeHTTP implements http.Handler. Browsers ask each time whether they have the newest file, so that the
// page fits the coordinator after an upgrade.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f, ok := p.files[indexOf(r.URL.Path)]
	if !ok {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("Cache-Control", "no-cache")
	h.Set("Etag", f.tag)
	h.Set("Vary", "Accept-Encoding")
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	if r.Header.Get("If-None-Match") == f.tag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", f.kind)
	text := f.text
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		text = f.packed
	}
	h.Set("Content-Length", fmt.Sprint(len(text)))
	_, _ = w.Write(text) // it fails only if the browser has gone
}
