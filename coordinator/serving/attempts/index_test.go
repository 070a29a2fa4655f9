package attempts

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func indexed(seq uint64, student string) wire.Attempt {
	a := wire.Attempt{
		Seq: seq, Student: student, ID: fmt.Sprint("id", seq), Skill: fmt.Sprint("s", seq%3), Correct: seq%2 == 0,
		Time: may2026 + int64(seq*7%5)<<30, Corrects: seq / 9, Untimed: seq%5 < 2, Amends: seq%7 == 0,
	}
	if seq%4 > 0 {
		a.Item, a.Elapsed = fmt.Sprint("item", seq), int64(seq*seq)
		a.Together = fmt.Sprint("page", seq/5)
	}
	return a
}

// may2026 is a time at which students answer, in Unix microseconds.
const may2026 = 1_777_600_000_000_000

// All index implementations return the same results, even for student IDs that are prefixes of each other or contain
// unusual bytes.
func TestIndex_AllImplementationsReturnSameResults(t *testing.T) {
	disks := openAllFormats(t)
	students := []string{"a", "ab", "a\x01", "ä", "a\xff", "b"}
	rapid.Check(t, func(r *rapid.T) {
		for _, disk := range disks {
			if err := deleteAttempts(disk); err != nil {
				r.Fatal(err)
			}
		}
		want := map[string][]wire.Attempt{}
		var log []wire.Attempt
		for seq := range uint64(rapid.IntRange(1, 40).Draw(r, "attempts")) {
			a := indexed(seq+1, rapid.SampledFrom(students).Draw(r, "student"))
			log = append(log, a)
			want[a.Student] = append(want[a.Student], a)
		}
		cut := rapid.IntRange(0, len(log)).Draw(r, "cut")
		for _, x := range append([]index{newMemoryIndex()}, disks...) {
			if x.add(log[:cut]) != nil || x.add(log) != nil { // the second call includes the attempts of the first call, which must be skipped
				r.Fatal("add")
			}
			if err := x.add([]wire.Attempt{indexed(uint64(len(log))+2, "a")}); err == nil {
				r.Fatal("a gap was taken")
			}
			for _, s := range students {
				end, through, err := x.last(s)
				n := end.count
				if err != nil || n != uint64(len(want[s])) || through != uint64(len(log)) {
					r.Fatalf("%q stands at %d of %d, through %d: %v", s, n, len(want[s]), through, err)
				}
				var steps []entry
				p := progress{}
				for k, a := range want[s] {
					steps = append(steps, entryOf(&a, p))
					p = steps[k].progress
					seq, ok, err := x.seqOf(s, a.ID)
					place, err2 := x.position(s, a.Seq)
					if !ok || seq != a.Seq || place != uint64(k) || err != nil || err2 != nil {
						r.Fatalf("%q %s: at %d, place %d", s, a.ID, seq, place)
					}
				}
				if end.progress != p || !slices.Equal(end.newest, steps[len(steps)-len(end.newest):]) {
					r.Fatalf("%q came to %+v, want %+v", s, end, p)
				}
				from := uint64(rapid.IntRange(0, len(steps)).Draw(r, "from"))
				got, err := readWindow(x, s, from, n)
				if err != nil || !slices.Equal(steps[from:], got) {
					r.Fatalf("%q from %d: %v, %+v, want %+v", s, from, err, got, steps[from:])
				}
				if _, err := readWindow(x, s, 0, n+1); err == nil {
					r.Fatal("more than there is")
				}
				if _, ok, _ := x.seqOf(s, "id0"); ok {
					r.Fatal("an id that is not there")
				}
			}
		}
	})
}

// cluster is a single-node cluster that uses a mutex in place of Raft.
type cluster struct {
	*Log
	t        *testing.T
	mu       sync.Mutex // guards the fields below
	last     uint64
	now      int64 // offset added to each command's time, in milliseconds
	commands int
}

func newCluster(t *testing.T, dir string) *cluster {
	t.Helper()
	return newClusterAt(t, dir, wire.FeatureLevel)
}

// newClusterAt returns a cluster at a feature level. A test can apply the commands of an old release, and then call raise.
func newClusterAt(t *testing.T, dir string, level int) *cluster {
	t.Helper()
	c := &cluster{t: t, last: 10}
	var err error
	c.Log, err = Open(Config{
		Dir: dir, State: state.New(), Blobs: lake.NewMemory(), Propose: c.propose, Logger: slog.New(slog.DiscardHandler),
		Serving: func() (context.Context, bool) { return context.Background(), true },
	})
	if err != nil {
		t.Fatal(err)
	}
	c.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { c.commitRequests(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

func (c *cluster) propose(_ context.Context, env wire.Envelope) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last++
	c.commands++
	env.Time += c.now
	return c.State.Apply(c.last, env), nil
}

// record records one attempt, and returns the student's history up to it.
func (c *cluster) record(student, id string, right bool) (steps []wire.StepAttempt) {
	c.t.Helper()
	r, err := c.Record(c.t.Context(), nil, student, []wire.Attempt{{Student: student, ID: id, Skill: "s1", Correct: right}})
	if err != nil {
		c.t.Fatal(err)
	}
	all, err := r.Answers(0, r.End)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, a := range all {
		steps = append(steps, a.StepAttempt)
	}
	return steps
}

// An index that is lost or corrupt, or that belongs to another log, is rebuilt from the segments.
func TestLog_RebuildsMissingOrForeignIndex(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, indexName(false)), make([]byte, 1<<15), 0o600); err != nil {
		t.Fatal(err)
	}
	c := newCluster(t, dir)
	var want []wire.StepAttempt
	for k := range 6 {
		want = append(want, wire.StepAttempt{Skill: "s1", Correct: k%2 == 0})
		c.record("ann", fmt.Sprint(k), k%2 == 0)
	}
	if err := c.Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, s := range []struct {
		name  string
		spoil func() error
	}{
		{"lost", func() error { return resetIndex(c.index, nil) }},
		{"of another log", func() error {
			var all []wire.Attempt
			for seq := range uint64(50) {
				all = append(all, indexed(seq+1, "ann"))
			}
			return c.index.add(all)
		}},
	} {
		if err := s.spoil(); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want[:6], c.record("ann", "5", false)); d != "" {
			t.Errorf("%s: %s", s.name, d)
		}
		want = append(want, wire.StepAttempt{Skill: "s1", Correct: true})
		if d := cmp.Diff(want, c.record("ann", s.name, true)); d != "" {
			t.Errorf("%s, then one more: %s", s.name, d)
		}
	}
}

// A retried attempt is still deduplicated after it has been sealed and removed from the state.
func TestRecord_DeduplicatesSealedAttempt(t *testing.T) {
	c := newCluster(t, "")
	c.record("ann", "1", true)
	if err := c.Seal(t.Context()); err != nil {
		t.Fatal(err)
	}
	commands := c.commands
	c.record("ann", "1", true)
	if c.commands != commands {
		t.Error("a sealed attempt was sent to the log again")
	}
}

func TestSealIfDue_SealsLongOrOldTail(t *testing.T) {
	c := newCluster(t, "")
	all := make([]wire.Attempt, maxTailLength+1)
	for k := range all {
		all[k] = wire.Attempt{ID: fmt.Sprint(k), Student: "ann", Skill: "s1"}
	}
	if _, err := c.append(t.Context(), all[:maxTailLength], 0); err != nil {
		t.Fatal(err)
	}
	c.sealIfDue(t.Context())
	if l := c.State.Read().AttemptLog(); l.Sealed != 0 {
		t.Fatalf("sealed too early: %+v", l)
	}
	if _, err := c.append(t.Context(), all, 0); err != nil {
		t.Fatal(err)
	}
	c.sealIfDue(t.Context())
	if l := c.State.Read().AttemptLog(); l.Sealed != maxTailLength+1 || len(c.State.Read().AttemptSegments(0)) != 3 {
		t.Fatalf("not sealed: %+v", l)
	}
	c.mu.Lock()
	c.now = -2 * time.Hour.Milliseconds()
	c.mu.Unlock()
	c.record("bob", "1", true)
	c.sealIfDue(t.Context())
	if l := c.State.Read().AttemptLog(); l.Sealed != l.Last {
		t.Errorf("old attempts are not sealed: %+v", l)
	}
}

func TestGatherRequests_LimitsBatchSize(t *testing.T) {
	l := &Log{requests: make(chan *request, 10)}
	for range 10 {
		l.requests <- &request{attempts: make([]wire.Attempt, maxBatch/4)}
	}
	if got := l.gatherRequests(<-l.requests); len(got) != 4 {
		t.Errorf("%d requests in a batch, want 4", len(got))
	}
}

// readWindow collects the entries that index.window visits.
func readWindow(x index, student string, from, to uint64) (found []entry, err error) {
	err = x.window(student, from, to, func(e *entry) { found = append(found, *e) })
	return found, err
}
