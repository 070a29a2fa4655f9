package retention

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// memory is an in-memory blob store that also implements Files.
type memory struct {
	*lake.Memory
	held map[string]lake.Usage
}

func (m memory) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	hash, size, err := m.Memory.Put(ctx, r)
	m.held[hash] = lake.Usage{Bytes: size, Last: time.Now()}
	return hash, size, err
}

func (m memory) Has(_ context.Context, hash string) (bool, error) {
	_, ok := m.held[hash]
	return ok, nil
}

func (m memory) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if _, ok := m.held[hash]; !ok {
		return nil, lake.ErrNotFound
	}
	return m.Memory.Get(ctx, hash)
}

func (m memory) Usage(hash string) (lake.Usage, error) { return m.held[hash], nil }

func (m memory) List(after string, _ int) (all []string, err error) {
	for _, hash := range slices.Sorted(maps.Keys(m.held)) {
		if hash > after {
			all = append(all, hash)
		}
	}
	return all, nil
}

// cluster is a state and the files of its only coordinator.
type cluster struct {
	t     testing.TB
	state *state.Store
	files memory
	index uint64
	now   time.Time
}

func newCluster(t testing.TB) *cluster {
	t.Helper()
	c := &cluster{t: t, state: state.New(), files: memory{lake.NewMemory(), map[string]lake.Usage{}}, now: time.UnixMilli(1e12)}
	c.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w", Session: "s", Resources: wire.Resources{Cores: 9}}})
	return c
}

func (c *cluster) apply(n wire.Number, body any) wire.Outcome {
	c.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	c.index++
	c.now = c.now.Add(time.Minute)
	env.Time = c.now.UnixMilli()
	return c.state.Apply(c.index, env)
}

func (c *cluster) must(n wire.Number, body any) {
	c.t.Helper()
	if out := c.apply(n, body); out.Code != wire.OK {
		c.t.Fatalf("command %d: %s", n, out.Error)
	}
}

// write stores v as a blob and returns its hash. A string is stored unchanged, and any other value as JSON.
func (c *cluster) write(v any) string {
	c.t.Helper()
	text, plain := v.(string)
	if !plain {
		b, err := json.Marshal(v)
		if err != nil {
			c.t.Fatal(err)
		}
		text = string(b)
	}
	hash, err := lake.Write(c.t.Context(), c.files, []byte(text))
	if err != nil {
		c.t.Fatal(err)
	}
	return hash
}

func (c *cluster) dataset(name string) string {
	return c.write(lake.Manifest{Version: 1, Parts: []lake.Part{{Hash: c.write("rows of " + name)}}})
}

// run submits a job with one stage. If outputs is not nil, the job finishes with those outputs.
func (c *cluster) run(id, name string, outputs map[string]string) {
	c.t.Helper()
	c.must(wire.CmdSubmitJob, wire.SubmitJob{
		Job:    wire.Job{ID: id, Name: name},
		Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Tasks: 1, Inputs: map[string]string{"events": c.write("upload of " + id)}}},
	})
	c.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: id + "/s/0", Node: "w", Session: "s"}}})
	if outputs != nil {
		c.must(wire.CmdTaskResult, wire.TaskResult{Task: id + "/s/0", Token: c.index, Outputs: outputs})
	}
}

// sweep removes all unreferenced blobs, ignoring the grace period.
func (c *cluster) sweep() {
	c.t.Helper()
	later := time.Now().Add(time.Hour)
	f, err := Find(c.t.Context(), c.files, c.files, later, c.state.Read)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, hash := range f.Unneeded {
		delete(c.files.held, hash)
	}
}

func (c *cluster) missing(hash string) int {
	c.t.Helper()
	n, err := lake.CountMissing(c.t.Context(), c.files, hash)
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

func TestRules_SelectJobsToDelete(t *testing.T) {
	c := newCluster(t)
	for k := range 5 {
		c.run(fmt.Sprint("a", k), "a", map[string]string{})
	}
	c.run("starred", "c", map[string]string{})
	c.must(wire.CmdMarkJob, wire.MarkJob{Job: "starred", Starred: new(true)})
	c.run("b0", "b", map[string]string{})
	c.run("b1", "b", nil) // keeps running
	for _, k := range []struct {
		rules wire.Retention
		after time.Duration
		want  string
	}{
		{wire.Retention{}, 1e6 * time.Hour, ""},
		{wire.Retention{Newest: 2}, 0, "a2 a1 a0"},
		{wire.Retention{Newest: 2, Grace: time.Hour}, 0, ""},
		{wire.Retention{Newest: 2, Grace: time.Hour}, time.Hour, "a2 a1 a0"},
		{wire.Retention{Jobs: time.Hour}, time.Hour, "b0 a4 a3 a2 a1 a0"},
		{wire.DefaultRetention(), 364 * 24 * time.Hour, ""},
		{wire.DefaultRetention(), 365 * 24 * time.Hour, "b0 a4 a3 a2 a1 a0"},
	} {
		var got []string
		for _, j := range Expired(c.state.Read(), k.rules, c.now.Add(k.after)) {
			if got = append(got, j.ID); j.Why == "" {
				t.Errorf("%+v: no reason for %s", k.rules, j.ID)
			}
		}
		if strings.Join(got, " ") != k.want {
			t.Errorf("%+v after %v: %v, want %s", k.rules, k.after, got, k.want)
		}
	}
}

// A job's blobs are not referenced until its stage ends, which may take longer than the grace period.
func TestSweep_KeepsBlobsOfRunningJob(t *testing.T) {
	c := newCluster(t)
	c.run("ended", "a", map[string]string{})
	later := time.UnixMilli(c.now.UnixMilli()).Add(72 * time.Hour)
	if got, want := UnusedSince(c.state.Read(), time.Hour, later), later.Add(-time.Hour); !got.Equal(want) {
		t.Errorf("while nothing runs: %v, want %v", got, want)
	}
	c.run("runs", "a", nil)
	j, _ := c.state.Read().Job(nil, "runs")
	if got, want := UnusedSince(c.state.Read(), time.Hour, later), time.UnixMilli(j.Submitted); !got.Equal(want) {
		t.Errorf("while a job runs: %v, want %v", got, want)
	}
}

// With incremental extractions, a sweep keeps the plans of the earlier extractions and removes their datasets.
func TestSweep_KeepsPlansOfEarlierExtractions(t *testing.T) {
	c := newCluster(t)
	var extractions, datasets, plans []string
	for k := range 3 {
		base := ""
		if k > 0 {
			base = extractions[k-1]
		}
		plans = append(plans, c.write(lake.Plan{Version: 1, At: int64(k), Base: base, Source: json.RawMessage(fmt.Sprintf(`{"segment":%q}`, c.write(fmt.Sprint("segment ", k))))}))
		datasets = append(datasets, c.dataset(fmt.Sprint(k)))
		extractions = append(extractions, c.write(lake.Extraction{Version: 1, Base: base, Plan: plans[k], Dataset: datasets[k]}))
	}
	c.run("j", "j", map[string]string{"extraction": extractions[2]})
	c.sweep()
	for k := range 3 {
		segment := lake.Hash(fmt.Append(nil, "segment ", k))
		if c.missing(extractions[k])+c.missing(plans[k])+c.missing(segment) > 0 {
			t.Errorf("extraction %d can't be read again", k)
		}
		if gone := c.missing(datasets[k]) > 0; gone != (k < 2) {
			t.Errorf("data set %d: gone is %t", k, gone)
		}
	}
}

// After any sequence of jobs, deletions and sweeps, every remaining job has all its blobs and no other blobs remain. A
// running job keeps its inputs.
func TestSweep_RemovesExactlyTheUnreferencedBlobs(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := newCluster(t)
		for k := range rapid.IntRange(1, 12).Draw(rt, "steps") {
			switch rapid.IntRange(0, 3).Draw(rt, "what") {
			case 0, 1:
				d := c.dataset(fmt.Sprint(rapid.IntRange(0, 2).Draw(rt, "data")))
				weights := c.write(fmt.Sprint("weights ", k))
				outputs := map[string]string{"manifest": c.write(wire.ModelManifest{Weights: weights, Dataset: d})}
				if rapid.Bool().Draw(rt, "runs") {
					outputs = nil
				}
				c.run(fmt.Sprint("j", k), "j", outputs)
			case 2:
				c.apply(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{fmt.Sprint("j", rapid.IntRange(0, k).Draw(rt, "job"))}, ByRule: true})
			case 3:
				c.sweep()
			}
		}
		c.sweep()
		c.checkFiles(rt)
	})
}

// A blob that held an erased student's data is removed, even though an unchanged manifest still references it.
func TestSweep_RemovesErasedBlobDespiteManifestReference(t *testing.T) {
	c := newCluster(t)
	rows, others := c.write("rows of a student"), c.write("rows of others")
	data := c.write(lake.Manifest{Version: 1, Parts: []lake.Part{{Hash: rows}, {Hash: others}}})
	c.run("j", "j", map[string]string{"dataset": data})
	c.sweep()
	if c.missing(rows)+c.missing(others) > 0 {
		t.Fatal("files of a job are gone")
	}
	c.must(wire.CmdErase, wire.Erase{Removed: []string{rows}})
	c.sweep()
	left, err := c.files.List("", 100)
	if err != nil || slices.Contains(left, rows) || !slices.Contains(left, others) || !slices.Contains(left, data) {
		t.Errorf("after the erasure there are %v, %v", left, err)
	}
	c.checkList()
	fresh := c.write("just uploaded")
	f, err := Find(t.Context(), c.files, c.files, time.Now().Add(-time.Hour), c.state.Read)
	if err != nil || f.Fresh.Files != 1 || !f.LastUse[fresh].Equal(c.files.held[fresh].Last) {
		t.Errorf("what nothing names yet: %+v, %v", f, err)
	}
}

func (c *cluster) checkFiles(rt *rapid.T) {
	v := c.state.Read()
	needed := map[string]bool{}
	need := func(hash string) {
		if needed[hash] = true; c.missing(hash) > 0 {
			rt.Fatalf("%s is needed, and not whole", hash)
		}
	}
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			need(s.Inputs["events"])
			if s.Outputs["manifest"] == "" {
				continue
			}
			need(s.Outputs["manifest"])
			text, err := lake.Read(context.Background(), c.files, s.Outputs["manifest"])
			var m wire.ModelManifest
			if err == nil {
				err = json.Unmarshal(text, &m)
			}
			if err != nil {
				rt.Fatal(err)
			}
			need(m.Weights)
			need(m.Dataset)
			data, err := lake.ReadManifest(context.Background(), c.files, m.Dataset)
			if err != nil {
				rt.Fatal(err)
			}
			need(data.Parts[0].Hash)
		}
	}
	held, err := c.files.List("", 1000)
	if err != nil {
		rt.Fatal(err)
	}
	if extra := slices.DeleteFunc(held, func(hash string) bool { return needed[hash] }); len(extra) > 0 {
		rt.Fatalf("%d files are left that nothing needs", len(extra))
	}
}

func FuzzHashFinder(f *testing.F) {
	hash := lake.Hash([]byte("x"))
	f.Add("", "", 3)
	f.Add(`{"a":"sha256:`, `\n"}`, 70)
	f.Add("003c", "003e", 1)
	f.Fuzz(func(t *testing.T, before, after string, cut int) {
		text := before + hash + after
		found := &hashFinder{known: func(h string) bool { return h == hash }}
		cut = min(max(cut, 0), len(text))
		for _, part := range []string{text[:cut], text[cut:]} {
			if _, err := found.Write([]byte(part)); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Contains(found.found, hash) {
			t.Errorf("not found in %q", text)
		}
	})
}
