package files

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// fakeGCS serves the client's list and object requests, following the documentation of the real service.
type fakeGCS struct {
	mu         sync.Mutex
	data       map[string]string
	generation map[string]int64
	gzip       map[string]bool // stored with "Content-Encoding: gzip"
	breaks     map[string]int  // for each object, the number of future responses to cut off partway
	short      bool            // responses end halfway without an error
	status     int             // if not 0, the status of every response
}

func newFakeGCS(t *testing.T) *fakeGCS {
	t.Helper()
	g := &fakeGCS{data: map[string]string{}, generation: map[string]int64{}, gzip: map[string]bool{}, breaks: map[string]int{}}
	server := httptest.NewServer(g)
	t.Cleanup(server.Close)
	t.Setenv("STORAGE_EMULATOR_HOST", strings.TrimPrefix(server.URL, "http://"))
	return g
}

func (g *fakeGCS) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.status != 0 {
		w.WriteHeader(g.status)
		fmt.Fprintf(w, `{"error":{"code":%d,"message":"not now,\nnot you"}}`, g.status)
		return
	}
	if name, ok := strings.CutPrefix(r.URL.Path, "/lake/"); ok {
		g.read(w, r, name)
		return
	}
	var items []map[string]any
	for name, data := range g.data {
		if strings.HasPrefix(name, r.URL.Query().Get("prefix")) {
			items = append(items, map[string]any{
				"name": name, "bucket": "lake", "size": strconv.Itoa(len(data)), "generation": strconv.FormatInt(g.generation[name], 10),
				"updated": "2026-11-01T00:00:00Z",
			})
		}
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"items": items}) // the client reports any failure
}

func (g *fakeGCS) read(w http.ResponseWriter, r *http.Request, name string) {
	generation, ok := g.generation[name]
	if asked := r.URL.Query().Get("generation"); !ok || asked != strconv.FormatInt(generation, 10) {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	w.Header().Set("X-Goog-Generation", strconv.FormatInt(generation, 10))
	data := g.data[name]
	if g.gzip[name] {
		w.Header().Set("X-Goog-Stored-Content-Encoding", "gzip")
		if r.Header.Get("Accept-Encoding") != "gzip" { // like GCS, send the whole object decompressed, without a length and ignoring any range
			z, err := gzip.NewReader(strings.NewReader(data))
			if err == nil {
				_, _ = io.Copy(w, z) // the client reports any failure
			}
			return
		}
		w.Header().Set("Content-Encoding", "gzip")
	}
	switch {
	case g.short:
		_, _ = io.WriteString(w, data[:len(data)/2]) // the client reports any failure
		return
	case g.breaks[name] > 0:
		g.breaks[name]--
		w = &breaking{w, len(data) / 3}
	}
	hash := binary.BigEndian.AppendUint32(nil, crc32.Checksum([]byte(data), crc32.MakeTable(crc32.Castagnoli)))
	w.Header().Set("X-Goog-Hash", "crc32c="+base64.StdEncoding.EncodeToString(hash))
	if r.Header.Get("Range") == "" {
		w.Header().Set("Content-Length", strconv.Itoa(len(data))) // ServeContent omits it if Content-Encoding is set
	}
	http.ServeContent(w, r, name, time.Time{}, strings.NewReader(data))
}

// breaking is a response whose connection breaks after a number of bytes.
type breaking struct {
	http.ResponseWriter
	left int
}

func (b *breaking) Write(p []byte) (int, error) {
	if b.left -= len(p); b.left < 0 {
		_ = http.NewResponseController(b.ResponseWriter).Flush() // deliver the bytes written so far
		panic(http.ErrAbortHandler)
	}
	return b.ResponseWriter.Write(p)
}

func (g *fakeGCS) put(name string, data []byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.data[name] = string(data)
	g.generation[name]++
}

func (g *fakeGCS) fail(status int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.status = status
}

// cutShort makes every later response end halfway. It panics if g.breaks still has responses to interrupt.
func (g *fakeGCS) cutShort() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for name, left := range g.breaks {
		if left > 0 {
			panic(name + " was not asked for again after a break")
		}
	}
	g.short = true
}

func TestGCS_PinsObjectsByGeneration(t *testing.T) {
	g := newFakeGCS(t)
	rows := logtest.Answers(100)
	g.put("logs/day=1/a.parquet", logtest.ParquetBytes(t, rows[:60]))
	l := openLake(t, "gs://lake/logs?anonymous=true", "day=*/*")
	var got []dataplane.Event
	first, _ := extract(t, l, nil, &got)
	g.put("logs/day=2/b.csv", logtest.CSVBytes(t, rows[60:]))
	second, _ := extract(t, l, first, &got)
	if d := logtest.Diff(rows, got); d != "" {
		t.Error(d)
	}
	g.put("logs/day=2/b.csv", logtest.CSVBytes(t, rows[60:]))
	logtest.MustFail(t, l.Read(t.Context(), second, tabletest.Collect(&got)), "day=2/b.csv", "this extraction was planned")
	_, _, err := l.Plan(t.Context(), second)
	logtest.MustFail(t, err, "day=2/b.csv", "changed since")
	g.fail(http.StatusForbidden)
	_, _, err = l.Plan(t.Context(), second)
	logtest.MustFail(t, err, "gs://lake/logs", "access is denied")
	g.fail(http.StatusNotFound)
	_, _, err = l.Plan(t.Context(), second)
	logtest.MustFail(t, err, "gs://lake/logs", "no such bucket")
}

// gzipped wraps data in the gzip format without compressing it, so that a large log stays large.
func gzipped(t testing.TB, data []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.NoCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := z.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// GCS decompresses objects with "Content-Encoding: gzip" during download, unless the client asks it not to. Listings
// report the stored size.
func TestGCS_ReadsGzipEncodedObjectCompletely(t *testing.T) {
	small, large := logtest.Answers(2000), logtest.Answers(150_000)
	for name, c := range map[string]struct {
		rows  []logtest.Answer
		times int // number of times the data is compressed
	}{
		"small.csv": {small, 1}, "small.csv.gz": {small, 1}, "twice.csv.gz": {small, 2}, "large.csv": {large, 1}, "plain.csv": {large, 0},
	} {
		t.Run(name, func(t *testing.T) {
			data := logtest.CSVBytes(t, c.rows)
			for range c.times {
				data = gzipped(t, data)
			}
			if isLarge := len(data) > maxWholeBytes; isLarge != (len(c.rows) == len(large)) {
				t.Fatalf("%d bytes", len(data))
			}
			g := newFakeGCS(t)
			g.put("logs/"+name, data)
			g.gzip["logs/"+name], g.breaks["logs/"+name] = c.times > 0, 2
			l := openLake(t, "gs://lake/logs", "")
			var got []dataplane.Event
			plan, _ := extract(t, l, nil, &got)
			if !slices.Equal(logtest.Events(c.rows), got) {
				t.Errorf("%d events of %d rows, or others", len(got), len(c.rows))
			}
			g.cutShort()
			toldAs(t, l.Read(t.Context(), plan, tabletest.Collect(new([]dataplane.Event))), true, "the response is truncated")
		})
	}
}
