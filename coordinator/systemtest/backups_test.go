package systemtest

import (
	"encoding/xml"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// fakeBucket is an S3 server with one bucket.
type fakeBucket struct {
	mu      sync.Mutex
	objects map[string][]byte // by key
}

func (b *fakeBucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	text, found := b.objects[key]
	switch {
	case r.URL.Query().Has("list-type"):
		b.list(w, r.URL.Query().Get("prefix"))
	case r.Method == http.MethodPut:
		text, err := io.ReadAll(r.Body)
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		b.objects[key] = text
	case !found:
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, "<Error><Code>NoSuchKey</Code></Error>") // the client notices a failed write
	default:
		w.Header().Set("Last-Modified", time.Unix(0, 0).UTC().Format(http.TimeFormat))
		_, _ = w.Write(text) // the client notices a failed write
	}
}

func (b *fakeBucket) list(w io.Writer, prefix string) {
	type object struct {
		Key, LastModified, ETag string
		Size                    int
	}
	var reply struct {
		XMLName  xml.Name `xml:"ListBucketResult"`
		Contents []object
	}
	for key, text := range b.objects {
		if strings.HasPrefix(key, prefix) {
			reply.Contents = append(reply.Contents, object{key, "2026-01-01T00:00:00Z", `"1"`, len(text)})
		}
	}
	_ = xml.NewEncoder(w).Encode(reply) // the client notices a failed write
}

func TestScheduledBackup_SupportsURLWithQueryParameters(t *testing.T) {
	bucket := &fakeBucket{objects: map[string][]byte{}}
	server := httptest.NewServer(bucket)
	defer server.Close()
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_CONFIG_FILE": t.TempDir() + "/none", "AWS_SHARED_CREDENTIALS_FILE": t.TempDir() + "/none",
	} {
		t.Setenv(name, value)
	}
	dir := filepath.Join(t.TempDir(), "auto")
	for to, same := range map[string]string{
		"s3://lake/backups?endpoint=" + url.QueryEscape(server.URL) + "&region=eu-central-1&request_checksum_calculation=when_required&use_path_style=true": "",
		"file://" + dir + "?metadata=skip": dir,
	} {
		blobs, err := lake.OpenDirStore(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		n := startSingle(t, t.TempDir(), longLease, func(c *coordinator.Config) {
			c.Blobs, c.Own, c.Backups = nil, blobs, backup.Schedule{To: to, Every: time.Hour}
		})
		api := client.New([]string{n.Addr()}, client.Options{Actor: "tester", Patience: time.Minute})
		attemptsOf(t, api, "ann", "a1")
		var saved *wire.Backup
		poll.Until(t, "a backup to "+to, func() bool { saved = n.State().Read().Backup(); return saved != nil })
		if strings.Contains(saved.To, "?") {
			t.Errorf("the record says %s", saved.To)
		}
		for _, place := range []string{to, same} {
			if place == "" {
				continue
			}
			from, m := newestSnapshot(t, place)
			if err := backup.Check(t.Context(), from, m, nil); err != nil || m.Taken != saved.Taken {
				t.Errorf("%s has a snapshot of %d, want %d: %v", place, m.Taken, saved.Taken, err)
			}
			_ = from.Close() // read only
		}
		api.Close()
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}
}
