package fetch_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cohort/dataplane/lake"
	"cohort/dataplane/stream/fetch"
)

func TestHistories_EvictsOnlyIdleShards(t *testing.T) {
	b := lake.NewMemory()
	set, id := shardSet(t, b)
	dir := t.TempDir()
	cache, err := lake.OpenCache(dir)
	if err != nil {
		t.Fatal(err)
	}
	store := func(content []byte, idle time.Duration) string {
		hash, err := lake.Write(t.Context(), cache, content)
		if err == nil {
			err = os.Chtimes(filepath.Join(dir, hash[:2], hash), time.Time{}, time.Now().Add(-idle))
		}
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	wantKept := map[string]bool{store([]byte("idle"), 48*time.Hour): false, store([]byte("recent"), time.Hour): true}
	for _, shard := range set.Shards {
		if content, err := lake.Read(t.Context(), b, shard.Hash); err == nil { // an empty shard has no file
			wantKept[store(content, 48*time.Hour)] = true
		}
	}

	if _, _, err := fetch.New(dir, b, nil, slog.New(slog.DiscardHandler)).Histories(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	for hash, want := range wantKept {
		if got, err := cache.Has(t.Context(), hash); err != nil || got != want {
			t.Errorf("shard %s: got cached %t, %v; want %t", hash, got, err, want)
		}
	}
}
