package objectstore

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
)

// googleServer is a fake of Google Cloud Storage's upload API, based on its documentation.
type googleServer struct {
	mu      sync.Mutex
	url     string
	objects map[string][]byte
	sent    map[string][]byte // data of the resumable uploads in progress
	halves  int               // number of future parts for which the server stores only the first half
	busy    int               // number of upcoming requests that get status 503
}

func startGoogle(t *testing.T) *googleServer {
	t.Helper()
	g := &googleServer{objects: map[string][]byte{}, sent: map[string][]byte{}}
	server := httptest.NewServer(g)
	t.Cleanup(server.Close)
	g.url = server.URL
	t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
	return g
}

func (g *googleServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client is gone
	}
	if g.busy > 0 {
		g.busy--
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	name := r.URL.Query().Get("name")
	switch r.Method + " " + r.URL.Query().Get("uploadType") {
	case "POST media":
		g.objects[name] = body
	case "POST resumable":
		g.sent[name] = nil
		w.Header().Set("Location", g.url+"/session?name="+url.QueryEscape(name))
	case "PUT ":
		g.storePart(w, r, name, body)
	case "DELETE ":
		delete(g.sent, name)
		w.WriteHeader(499)
	default:
		w.WriteHeader(http.StatusBadRequest)
	}
}

func (g *googleServer) storePart(w http.ResponseWriter, r *http.Request, name string, part []byte) {
	var from, to int
	var total string
	if _, err := fmt.Sscanf(r.Header.Get("Content-Range"), "bytes %d-%d/%s", &from, &to, &total); err != nil || from != len(g.sent[name]) || to != from+len(part)-1 {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	if g.halves > 0 {
		g.halves--
		part = part[:len(part)/2]
	}
	g.sent[name] = append(g.sent[name], part...)
	if fmt.Sprint(len(g.sent[name])) == total {
		g.objects[name] = g.sent[name]
		delete(g.sent, name)
		return
	}
	w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", len(g.sent[name])-1))
	w.WriteHeader(http.StatusPermanentRedirect)
}

func mustParse(t *testing.T, location string) *url.URL {
	t.Helper()
	u, err := url.Parse(location)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func open(t *testing.T, location string) *Bucket {
	t.Helper()
	b, err := Open(t.Context(), mustParse(t, location))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestGoogle_UploadsLargeObjectInParts(t *testing.T) {
	g := startGoogle(t)
	b := open(t, "gs://lake/below")
	for size, name := range map[int]string{0: "empty", 3: "a b+c%#?", partBytes: "one part", partBytes + 1: "two parts", 2*partBytes + 5: "three"} {
		data := bytes.Repeat([]byte("0123456789"), size/10+1)[:size]
		g.halves, g.busy = 2, 1
		if err := b.Put(t.Context(), name, bytes.NewReader(data)); err != nil {
			t.Fatal(name, err)
		}
		if got, ok := g.objects["below/"+name]; !ok || !bytes.Equal(got, data) {
			t.Errorf("%s has %d bytes instead of %d, or others", name, len(got), size)
		}
	}
	broken := errors.New("the reader broke")
	err := b.Put(t.Context(), "broken", io.MultiReader(bytes.NewReader(make([]byte, partBytes+1)), iotest.ErrReader(broken)))
	if !errors.Is(err, broken) || len(g.sent) > 0 || g.objects["below/broken"] != nil {
		t.Errorf("%v; %d uploads are left", err, len(g.sent))
	}
}

// tokenServer starts a fake token service and points Google's credentials at it. Its first responses have the statuses
// in refusals, in order. After that it issues tokens.
func tokenServer(t *testing.T, refusals ...int) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if len(refusals) > 0 {
			w.WriteHeader(refusals[0])
			refusals = refusals[1:]
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"access_token":"SECRET","token_type":"Bearer","expires_in":3600}`)
	}))
	t.Cleanup(server.Close)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	text, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": "cohort@example.com", "private_key": string(private), "token_uri": server.URL,
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "account.json")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", file)
}

func TestGoogle_SendsServiceAccountToken(t *testing.T) {
	var got []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = append(got, r.Header.Get("Authorization"))
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	list := func(refusals ...int) error {
		t.Setenv("STORAGE_EMULATOR_HOST", "")
		tokenServer(t, refusals...)
		b := open(t, "gs://lake")
		b.service.(*googleBucket).server = server.URL
		return b.List(t.Context(), "", func(Object) error { return nil })
	}
	if err := list(http.StatusServiceUnavailable); err != nil || strings.Join(got, " ") != "Bearer SECRET" {
		t.Errorf("after an outage of the token service %v, %q", err, got)
	}
	e, ok := errors.AsType[*Error](list(http.StatusUnauthorized))
	if !ok || e.Kind != Denied || !strings.Contains(e.Text, "the token service responded with 401") {
		t.Errorf("an account that is not known: %v", e)
	}
}
