package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/worker"
)

const schoolAdminToken = "admin-token-of-the-simulated-school"

var schoolWorkers = []string{"w1", "w2"}

// startCluster gives the school a new, empty cluster.
func (s *school) startCluster(t *testing.T) {
	s.simCluster = &simCluster{t: t, ids: coordinatorIDs, cores: 8, configure: s.setUpCoordinator, configureWorker: s.setUpWorker}
	startSimCluster(s.simCluster, 1)
	s.api = s.adminClient(s.addrs...)
	s.colleague = s.userClient("ben", "", s.addrs)
	s.direct = map[string]*client.Client{}
	for k, id := range s.ids {
		s.direct[id] = s.adminClient(s.addrs[k])
	}
	s.startWorkers()
}

func (s *school) startWorkers() {
	s.leader()
	for _, id := range schoolWorkers {
		s.startWorker(id)
		s.must(s.workers[id].Ready(s.t.Context()))
	}
}

func (s *school) setUpCoordinator(c *coordinator.Config) {
	dir := filepath.Join(c.DataDir, "blobs")
	store, err := lake.OpenDirStore(dir)
	s.must(err)
	c.Blobs = nil
	c.Own = simulatedTimeStore{store, dir}
	c.AdminToken = schoolAdminToken
	c.MaskKey = []byte(mask.DefaultKey)
	c.Logger = s.errors.tee(c.Logger)
}

func (s *school) setUpWorker(c *worker.Config) {
	c.API = holdingClient{c.API, &s.hold}
	c.Blobs = s.client(c.ID).Blobs(lake.ErrNotFound, lake.ErrCorrupt)
	c.Resources.MemoryMB = 16_000
	c.Logger = s.errors.tee(c.Logger)
}

func (s *school) adminClient(addrs ...string) *client.Client {
	return s.userClient("admin", schoolAdminToken, addrs)
}

func (s *school) userClient(name, token string, addrs []string) *client.Client {
	transport := &http.Transport{DialContext: s.net.Host("office").Dial}
	s.apis = append(s.apis, transport)
	return client.New(addrs, client.Options{
		HTTP: &http.Client{Transport: transport}, Actor: name, Token: token, Patience: 30 * time.Second,
	})
}

// must ends the test if the simulation itself has failed.
func (s *school) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// get reads a route for which the client has no suitable method.
func (s *school) get(api *client.Client, path string, reply any) error {
	return api.CallMLflow(s.t.Context(), http.MethodGet, path, nil, reply)
}

func (s *school) callMLflow(method, path string, request map[string]any) error {
	body := func() (io.Reader, error) {
		text, err := json.Marshal(request)
		return bytes.NewReader(text), err
	}
	return s.api.CallMLflow(s.t.Context(), method, "/api/2.0/mlflow/"+path, body, new(json.RawMessage))
}

// simulatedTimeStore dates its files by the simulated clock. The real date is decades later, so no blob would ever be old
// enough for garbage collection.
type simulatedTimeStore struct {
	*lake.DirStore
	dir string
}

func (s simulatedTimeStore) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	hash, size, err = s.DirStore.Put(ctx, r)
	if err == nil {
		_ = os.Chtimes(filepath.Join(s.dir, hash[:2], hash), time.Time{}, time.Now()) // an erasure may have removed the file
	}
	return hash, size, err
}

// errorLog keeps the first line that any node logs at the level ERROR.
type errorLog struct{ first atomic.Pointer[string] }

func (l *errorLog) Write(line []byte) (int, error) {
	l.first.CompareAndSwap(nil, new(string(line)))
	return len(line), nil
}

func (l *errorLog) tee(log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelError})))
}
