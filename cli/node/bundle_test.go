package node_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/bundle"
	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func gunzip(t *testing.T, data []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// readBundle returns the files of a bundle by path, with the profiles decompressed.
func readBundle(t *testing.T, path string) map[string]string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for archive := tar.NewReader(bytes.NewReader(gunzip(t, data))); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err == nil {
			data, err = io.ReadAll(archive)
		}
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(header.Name, ".pprof") {
			data = gunzip(t, data)
		}
		files[strings.TrimPrefix(header.Name, "cohort-debug/")] = string(data)
	}
}

func TestBundle_OmitsSecretsAndNotesUnreachableCoordinator(t *testing.T) {
	t.Parallel()
	const secret, student = "planted-secret-0123456789abcdef0123", "planted-student"
	s := newStaticCluster(t, "127.0.0.52")
	for k := range s.configs {
		c := &s.configs[k]
		c.AdminToken, c.MaskKey = secret, []byte(secret)
		c.Backups = backup.Schedule{To: filepath.Join(t.TempDir(), secret), Every: time.Hour}
		s.must(s.start(k, node.TLSOn))
		s.must(s.coordinators[k].Ready(s.ctx))
	}
	api := client.New(s.addrs[:1], client.Options{Token: adminToken})
	defer api.Close()
	poll.Until(t, "three voters", func() bool {
		all, err := api.Coordinators(s.ctx)
		return err == nil && len(all) >= 3 && all[1].Voter && all[2].Voter
	})
	// The call may fail, because no model is deployed. Either way, the student ID has passed through the API.
	_, _ = api.SendAttempts(s.ctx, "", student, []wire.Attempt{{ID: "1", Student: student, Skill: "s"}})
	s.stop(2)

	path := filepath.Join(t.TempDir(), "debug.tar.gz")
	m, err := bundle.Save(s.ctx, api, path, 1)
	s.must(err)
	files := readBundle(t, path)
	for name, text := range files {
		for _, planted := range []string{secret, student, adminToken, coordinatorToken, workerToken} {
			if strings.Contains(text, planted) {
				t.Errorf("%s contains %s", name, planted)
			}
		}
	}
	for _, id := range []string{"c0", "c1"} {
		for name, want := range map[string]string{
			"config.json": `"id":"` + id, "logs.jsonl": `"coordinator":"` + id, "metrics.txt": "cohort_raft_commit_seconds_count",
			"heap.pprof": "inuse_space", "goroutines.txt": "goroutine profile",
		} {
			if got := files["coordinators/"+id+"/"+name]; !strings.Contains(got, want) {
				t.Errorf("%s of %s has %d bytes and lacks %s; missing: %v", name, id, len(got), want, m.Missing)
			}
		}
	}
	if strings.Contains(files["coordinators/c0/metrics.txt"], "cohort_raft_commit_seconds_count 0\n") {
		t.Error("the first leader has measured no commit")
	}
	// The coordinators share this process, which records one CPU profile at a time.
	if !strings.Contains(files["coordinators/c0/cpu.pprof"]+files["coordinators/c1/cpu.pprof"], "nanoseconds") {
		t.Errorf("got no CPU profile; missing: %v", m.Missing)
	}
	if !strings.Contains(files["manifest.json"], `"coordinators/c2/"`) {
		t.Errorf("got the manifest %s, want c2 to be missing", files["manifest.json"])
	}
}

func TestBundle_LeavesNoFileAfterCancellation(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/pprof/profile") {
			cancel()
		}
		_, _ = io.WriteString(w, `[{"id":"c1"}]`)
	}))
	defer server.Close()
	api, dir := client.New([]string{server.URL}, client.Options{}), t.TempDir()
	defer api.Close()
	if _, err := bundle.Save(ctx, api, filepath.Join(dir, "debug.tar.gz"), 1); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("got the files %v and error %v, want an empty directory", left, err)
	}
}
