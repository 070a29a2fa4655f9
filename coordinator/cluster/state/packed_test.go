package state_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// pipeline holds the records of a finished seven-stage pipeline that ran on simulated students.
type pipeline struct {
	job        wire.Job
	stages     []wire.Stage
	evaluation wire.Evaluation
}

var variable = regexp.MustCompile(`[0-9a-f]{64}|\.[0-9]{12,}`)

// readPipeline returns the pipeline in testdata, with its hashes and metrics replaced by values derived from seed.
func readPipeline(t testing.TB, id string, seed int) (p pipeline) {
	t.Helper()
	text, err := os.ReadFile("testdata/pipeline.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	text = variable.ReplaceAllFunc(text, func(old []byte) []byte {
		sum := sha256.Sum256(fmt.Append(nil, seed, string(old)))
		if old[0] == '.' {
			return fmt.Appendf(nil, ".%d", rand.NewChaCha8(sum).Uint64()%1e16)
		}
		return hex.AppendEncode(nil, sum[:])
	})
	for line := range bytes.Lines(text) {
		var l struct {
			Table  string
			Record json.RawMessage
		}
		err := json.Unmarshal(line, &l)
		switch l.Table {
		case "jobs":
			err = json.Unmarshal(l.Record, &p.job)
		case "stages":
			p.stages = append(p.stages, wire.Stage{})
			err = json.Unmarshal(l.Record, &p.stages[len(p.stages)-1])
		case "evaluations":
			err = json.Unmarshal(l.Record, &p.evaluation)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	p.job.ID = id
	slices.SortFunc(p.stages, func(a, b wire.Stage) int { return a.Order - b.Order })
	return p
}

// runPipeline applies the commands of a pipeline that trains for 20 epochs. Stages with a cached result do not run.
func (l *log) runPipeline(id string, seed int) {
	l.t.Helper()
	p := readPipeline(l.t, id, seed)
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: p.job, Stages: p.stages})
	for _, s := range p.stages {
		task := state.TaskID(id, s.Name, 0)
		if l.task(task).Status == wire.Done {
			continue
		}
		result := wire.TaskResult{Task: task, Token: l.place(false, on(task, "a")), Outputs: s.Outputs, Result: s.Result}
		if s.Kind == stagekind.Evaluate {
			result.Evaluation = &p.evaluation
		}
		if s.Kind == stagekind.Train {
			r, c := rand.New(rand.NewPCG(1, uint64(seed))), wire.PutEpochs{Task: task, Token: result.Token}
			for k := range 20 {
				c.Epochs = append(c.Epochs, wire.EpochMetrics{
					Epoch: k + 1, Loss: r.Float64(), ValidLoss: r.Float64(), ValidAUC: r.Float64(), ValidAccuracy: r.Float64(), Rate: 0.01,
				})
			}
			l.must(wire.CmdPutEpochs, c)
		}
		l.must(wire.CmdTaskResult, result)
	}
	if j := l.job(id); j.Status != wire.Done {
		l.t.Fatalf("job %s is %s, want done", id, j.Status)
	}
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // the second collection empties sync.Pool
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// bytesPerJob returns the live heap per finished pipeline in three states: after applying the commands, after a
// restore, and after unpacking.
func bytesPerJob(t testing.TB, jobs int) (applied, restored, unpacked int) {
	t.Helper()
	l := newLog(t)
	l.node("a", "s-a", 2)
	for k := range 8 { // warm up, because the shared compressor allocates its buffers on first use
		l.runPipeline(fmt.Sprint("warm-up-", k), -1-k)
	}
	l.s.Read().Hash()
	before := liveHeap()
	for k := range jobs {
		l.runPipeline(fmt.Sprintf("weekly-%06x", k*2654435761%(1<<24)), k)
	}
	l.entries = nil
	want := l.s.Read().Hash() // hashing reads every record, which must not leave decoded records on the heap
	applied = liveHeap() - before

	var snapshot bytes.Buffer
	if _, err := l.s.Read().WriteTo(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := l.s.Restore(&snapshot); err != nil || l.s.Read().Hash() != want {
		t.Fatalf("the restored state differs: %v", err)
	}
	restored = liveHeap() - before
	l.s.UnpackAll()
	unpacked = liveHeap() - before
	runtime.KeepAlive(l)
	return applied / jobs, restored / jobs, unpacked / jobs
}

// This test measures the heap, so it must not be parallel.
func TestFinishedJob_TakesUnder15KB(t *testing.T) {
	applied, restored, _ := bytesPerJob(t, 50)
	if applied >= 15_000 || restored >= 15_000 {
		t.Errorf("a job takes %d bytes, and %d after a restore; want less than 15000", applied, restored)
	}
}

func BenchmarkFinishedJob_Memory(b *testing.B) {
	for _, jobs := range []int{100, 1000} {
		b.Run(fmt.Sprint(jobs), func(b *testing.B) {
			for b.Loop() {
				applied, restored, unpacked := bytesPerJob(b, jobs)
				b.ReportMetric(float64(applied), "B/job")
				b.ReportMetric(float64(restored), "restored-B/job")
				b.ReportMetric(float64(unpacked), "unpacked-B/job")
			}
		})
	}
}

// describeJobs returns the results of reading all jobs, as JSON lines.
func describeJobs(t interface{ Fatal(...any) }, v *state.View) []string {
	all := []any{v.Hash(), v.Studies(nil, 0), v.Studies(nil, 1), v.CachedResults(), v.References()}
	for _, j := range v.Jobs(nil, 0) {
		all = append(all, jobview.Of(v, nil, j, jobview.AllStages), jobview.Of(v, nil, j, 0), v.StoredEpochs(j.ID))
		for _, s := range v.Stages(nil, j.ID) {
			round, _ := v.Round(nil, j.ID, s.Name)
			task, _ := v.Task(nil, state.TaskID(j.ID, s.Name, 0))
			evaluation, _ := v.Evaluation(nil, j.ID+"/"+s.Name)
			all = append(all, s.Waits, round, task, evaluation, v.Epochs(nil, s), v.Parts(nil, j.ID, s.Name), v.DatasetStages(nil, s.Outputs["dataset"]))
		}
	}
	lines := make([]string, len(all))
	for k, value := range all {
		text, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		lines[k] = string(text)
	}
	return lines
}

// checkLikeUnpacked applies commands to two stores, and keeps one of them fully unpacked. Starting with entries[from],
// it checks after each command that both stores return the same data. It returns how often it had to unpack a job.
func checkLikeUnpacked(t interface{ Fatal(...any) }, entries []wire.Envelope, from int) (unpacked int) {
	packed, plain := state.New(), state.New()
	for k, env := range entries {
		if got, want := packed.Apply(uint64(k+11), env), plain.Apply(uint64(k+11), env); got != want {
			t.Fatal("command", k, "has the outcome", got, "want", want)
		}
		if unpacked += plain.UnpackAll(); k < from {
			continue
		}
		if d := cmp.Diff(describeJobs(t, plain.Read()), describeJobs(t, packed.Read())); d != "" {
			t.Fatal("after command", k, "(-unpacked +packed):", d)
		}
	}
	return unpacked
}

func TestPacking_DoesNotChangeReadsOfPipelineJobs(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 2)
	for k, id := range []string{"p", "p-1", "p0", "o", "q"} { // "-" sorts before "/", and "0" after it
		l.runPipeline(id, k%3)
	}
	for _, id := range []string{"study-b", "study-a", "p-open"} {
		l.submit(id, wire.Stage{Name: jobfile.StudyStage, Kind: stagekind.Tune, Run: jobfile.Batch, Tasks: 1}, batch("next", jobfile.StudyStage))
	}
	from := len(l.entries)
	l.must(wire.CmdStopJob, wire.StopJob{Job: "study-b"})
	l.must(wire.CmdStopJob, wire.StopJob{Job: "study-a"})
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "p-1", From: "shard"})
	result := wire.TaskResult{Task: "p-1/shard/0", Token: l.place(false, on("p-1/shard/0", "a")), Outputs: map[string]string{"shards": "other"}}
	l.must(wire.CmdTaskResult, result)
	l.must(wire.CmdStopJob, wire.StopJob{Job: "p-1"})
	dataset := readPipeline(t, "p", 0).stages[0].Outputs["dataset"]
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"p", "p0"}}) // job o has reused the results of p
	l.must(wire.CmdErase, wire.Erase{Replaced: map[string]string{dataset: strings.Repeat("a", 64)}})
	if got := l.s.Read().DatasetStages(nil, dataset); len(got) > 0 {
		t.Errorf("%d stages still refer to the erased dataset", len(got))
	}
	l.must(wire.CmdDeleteJobs, wire.DeleteJobs{Jobs: []string{"o", "study-a"}})
	if checkLikeUnpacked(t, l.entries, from) == 0 {
		t.Error("no job was packed")
	}
}

func TestPacking_WakesBlockingQueries(t *testing.T) {
	l := newLog(t)
	l.submit("j", batch("one"))
	for _, command := range []func(){
		func() { l.must(wire.CmdStopJob, wire.StopJob{Job: "j"}) },
		func() { l.must(wire.CmdRetryJob, wire.RetryJob{Job: "j"}) },
	} {
		var stages, task state.Watch
		l.s.Read().Stages(&stages, "j")
		l.s.Read().Task(&task, "j/one/0")
		command()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		if a, b := stages.Wait(ctx), task.Wait(ctx); a != nil || b != nil {
			t.Errorf("the job is %s, but the watches returned %v and %v", l.job("j").Status, a, b)
		}
		cancel()
	}
}
