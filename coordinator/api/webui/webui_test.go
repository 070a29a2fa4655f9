package webui_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"cohort/coordinator/api/webui"
)

func get(t *testing.T, page *webui.Page, path string, header ...string) *http.Response {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	for k := 0; k < len(header); k += 2 {
		r.Header.Set(header[k], header[k+1])
	}
	w := httptest.NewRecorder()
	page.ServeHTTP(w, r)
	return w.Result() //nolint:bodyclose // it has no connection
}

func newPage(t *testing.T) *webui.Page {
	t.Helper()
	page, err := webui.New()
	if err != nil {
		t.Fatal(err)
	}
	return page
}

// Every file that index.html references exists and is served by the coordinator, and the files are small.
func TestWebUI_ServesEveryReferencedAsset(t *testing.T) {
	page := newPage(t)
	reply := get(t, page, "/")
	text, err := io.ReadAll(reply.Body)
	if err != nil {
		t.Fatal(err)
	}
	if kind := reply.Header.Get("Content-Type"); kind != "text/html; charset=utf-8" {
		t.Errorf("the page is %s", kind)
	}
	names := regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(string(text), -1)
	if len(names) < 3 {
		t.Fatalf("the page names %d files: want at least its script, style and icon", len(names))
	}
	total := len(text)
	for _, name := range names {
		reply := get(t, page, name[1], "Accept-Encoding", "gzip")
		if reply.StatusCode != http.StatusOK || !page.Has(name[1]) {
			t.Errorf("%s: status %d", name[1], reply.StatusCode)
			continue
		}
		packed, err := io.ReadAll(reply.Body)
		if err != nil {
			t.Fatal(err)
		}
		total += len(packed)
	}
	if total > 200_000 {
		t.Errorf("the page takes %d bytes: want at most 200,000", total)
	}
}

func TestContentSecurityPolicy_ForbidsOtherOrigins(t *testing.T) {
	policy := get(t, newPage(t), "/").Header.Get("Content-Security-Policy")
	for part := range strings.SplitSeq(policy, "; ") {
		name, sources, _ := strings.Cut(part, " ")
		if sources != "'none'" && sources != "'self'" && part != "img-src 'self' data:" {
			t.Errorf("%s allows %s", name, sources)
		}
	}
	if !strings.Contains(policy, "default-src 'none'") {
		t.Errorf("what the policy does not name is allowed: %s", policy)
	}
}

// A request with the current ETag gets status 304, and the gzip response decompresses to the original file.
func TestAssets_SupportETagAndGzip(t *testing.T) {
	page := newPage(t)
	first := get(t, page, "/assets/page.js")
	if reply := get(t, page, "/assets/page.js", "If-None-Match", first.Header.Get("Etag")); reply.StatusCode != http.StatusNotModified {
		t.Errorf("status %d", reply.StatusCode)
	}
	unpacked, err := gzip.NewReader(get(t, page, "/assets/page.js", "Accept-Encoding", "gzip").Body)
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(unpacked)
	if err != nil {
		t.Fatal(err)
	}
	if want, _ := io.ReadAll(first.Body); string(got) != string(want) {
		t.Error("the packed file is another one")
	}
	if page.Has("/webui.go") || get(t, page, "/assets/none.js").StatusCode != http.StatusNotFound {
		t.Error("a file that is not of the page is served")
	}
}
