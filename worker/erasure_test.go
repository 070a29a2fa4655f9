package worker

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A worker empties its cache exactly once per erasure, even if it was down when the erasure happened.
func TestErasure_EmptiesCacheExactlyOnce(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		config := testConfig(t, c)
		shard := filepath.Join(config.DataDir, "cache", "ab", strings.Repeat("ab", 32))
		cached := func() bool {
			_, err := os.Stat(shard)
			return err == nil
		}
		fill := func() {
			t.Helper()
			if err := errors.Join(os.MkdirAll(filepath.Dir(shard), 0o700), os.WriteFile(shard, []byte("answers"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		start := func() *Node {
			t.Helper()
			n, err := Start(t.Context(), config)
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
		fill()
		n := start()
		delay(time.Minute)
		if !cached() {
			t.Error("the cache was emptied without an erasure")
		}
		c.assign("job/idle/0", stagekind.Idle, jobfile.Service, "")
		c.await(t, "a lease", func() bool { return len(c.renewed) == 1 })
		c.update(func() { c.erased = 7 })
		c.await(t, "the report of an empty cache", func() bool { return c.cacheErased == 7 })
		if cached() {
			t.Error("the worker reported an empty cache before emptying it")
		}
		fill()
		delay(time.Minute)
		if !cached() {
			t.Error("the cache was emptied twice")
		}
		closeNode(t, c, n)

		n = start()
		delay(time.Minute)
		if !cached() {
			t.Error("the cache was emptied again after a restart")
		}
		closeNode(t, c, n)
		c.update(func() { c.erased = 9 })
		n = start()
		c.await(t, "an empty cache after an erasure that was missed", func() bool { return !cached() })
		closeNode(t, c, n)
	})
}

func TestErasure_WaitsForLostTasksBeforeEmptyingCache(t *testing.T) {
	inSimulatedTime(t, func(t *testing.T, c *cluster) {
		n := startNode(t, c)
		defer closeNode(t, c, n)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		note := filepath.Join(n.cfg.cacheDir(), erasureFile)
		lost := &runningTask{a: wire.Assignment{Task: wire.Task{ID: "lost"}}, done: make(chan struct{})}
		n.followErasure(t.Context(), 3, []*runningTask{lost})
		delay(time.Minute)
		if _, err := os.Stat(note); err == nil {
			t.Error("the cache was emptied while a lost task could write to it")
		}
		close(lost.done)
		c.await(t, "the note", func() bool { _, err := os.Stat(note); return err == nil })
	})
}
