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

// policy is the Content-Security-Policy. It restricts the web UI's requests to its own coordinator, and forbids inline
// scripts. It allows data: images for previews of artifacts. Unlike a blob: URL, a data: URL does not have the page's
// origin.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// file is a built file of the web UI, ready to be served.
type file struct {
	mediaType    string // media type
	etag         string // ETag, derived from the content
	text, packed []byte // the content, uncompressed and gzip-compressed
}

// Page serves the built files.
type Page struct{ files map[string]file }

// New returns a Page that serves the embedded files.
func New() (*Page, error) {
	p := &Page{files: map[string]file{}}
	packer := gzip.NewWriter(nil) // reused for all files, because a gzip.Writer allocates about a megabyte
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
		return nil, fmt.Errorf("load the web UI: %w", err)
	}
	return p, nil
}

func newFile(name string, text []byte, packer *gzip.Writer) (file, error) {
	sum := sha256.Sum256(text)
	f := file{mediaType: mediaType(name), etag: `"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`, text: text}
	var packed bytes.Buffer
	packer.Reset(&packed)
	if _, err := packer.Write(text); err != nil {
		return f, err
	}
	err := packer.Close()
	f.packed = packed.Bytes()
	return f, err
}

// mediaType returns a file's media type. The types that the web UI needs are hard-coded, because the MIME tables of
// some systems map them differently.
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

// ServeHTTP implements http.Handler. It makes browsers revalidate cached files on every request, so that the web UI
// matches the coordinator after an upgrade.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f, ok := p.files[indexOf(r.URL.Path)]
	if !ok {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("Cache-Control", "no-cache")
	h.Set("Etag", f.etag)
	h.Set("Vary", "Accept-Encoding")
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("X-Content-Type-Options", "nosniff")
	if r.Header.Get("If-None-Match") == f.etag {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", f.mediaType)
	text := f.text
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		text = f.packed
	}
	h.Set("Content-Length", fmt.Sprint(len(text)))
	_, _ = w.Write(text) // fails only if the browser has disconnected
}
