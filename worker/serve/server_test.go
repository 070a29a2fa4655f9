package serve_test

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"cohort/worker/serve"
)

// During a rollout, two versions of a model share one port, and each has its own address.
func TestServer_ReplicasShareOnePort(t *testing.T) {
	first, second := storeModel(t, unchanged), storeModel(t, func(k *storedModel) { k.settings.Version = 4 })
	config := first.config(t)
	old := startReplica(t, config)
	config.Blobs, config.Stage = second.blobs, second.stage
	next := startReplica(t, config)
	hostPort, _, _ := strings.Cut(old.Addr(), "/")
	if !strings.HasPrefix(next.Addr(), hostPort+"/") || next.Addr() == old.Addr() {
		t.Fatalf("%s and %s", old.Addr(), next.Addr())
	}
	version := func(addr string) string {
		a, err := sendRequest(http.MethodGet, "http://"+addr+"/metrics", "", "")
		if err != nil {
			return "none"
		}
		_, after, _ := strings.Cut(a.body, `model="m",version="`)
		number, _, _ := strings.Cut(after, `"`)
		return number
	}
	ask := func(r *serve.Replica) { post(t, r, "/invocations", "application/json", `{"inputs": [[1]]}`) }
	ask(old)
	ask(next)
	if got := []string{version(old.Addr()), version(next.Addr()), version(hostPort)}; strings.Join(got, " ") != "3 4 3" {
		t.Errorf("answered by %v", got)
	}
	noError(t, old.Close())
	if got := []string{version(old.Addr()), version(next.Addr()), version(hostPort)}; strings.Join(got, " ") != "none 4 4" {
		t.Errorf("after one has ended, answered by %v", got)
	}
}

func TestServer_ReplicasShareOneBallast(t *testing.T) {
	config := storeModel(t, unchanged).config(t)
	liveHeap := func() int64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before := liveHeap()
	const replicas, limit = 4, 8 << 20
	for range replicas {
		startReplica(t, config)
	}
	if got := (liveHeap() - before) / replicas; got > limit {
		t.Errorf("a replica of a tiny model holds %d bytes, want at most %d", got, limit)
	}
}
