package routes

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/host"
)

// benchState is a state that a benchmark fills with jobs.
type benchState struct {
	b     *testing.B
	s     *state.Store
	index uint64
}

func newBenchState(b *testing.B) *benchState {
	b.Helper()
	l := &benchState{b: b, s: state.New()}
	l.apply(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: "w", Session: "s", Resources: wire.Resources{Cores: 4, MemoryMB: 1000}, Stages: stagekind.Versions(),
	}})
	return l
}

func (l *benchState) apply(n wire.Number, body any) {
	l.b.Helper()
	env, err := state.Envelope(n, body, "bench", "")
	if err != nil {
		l.b.Fatal(err)
	}
	l.index++
	env.Time = int64(l.index)
	if out := l.s.Apply(l.index, env); out.Code != wire.OK {
		l.b.Fatalf("%T: %s", body, out.Error)
	}
}

// benchFile is the template of a job file as the client submits it, with its data already uploaded.
const benchFile = `name: %s
kind: train
data:
  events: dataset:d
  columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}
split: {test: 0.2, valid: 0.1, seed: %d}
model: {dim: 64}
train: {epochs: 100, lr: %g, batch: 32, workers: 2}
`

// finish runs a job to completion, including its epoch metrics and test metrics.
func (l *benchState) finish(name string, number, epochs int) {
	l.b.Helper()
	id := fmt.Sprintf("%s-%06d", name, number)
	stages := []wire.Stage{}
	for _, kind := range []stagekind.Kind{stagekind.Shard, stagekind.Train, stagekind.Test} {
		s := wire.Stage{Name: string(kind), Kind: kind, Run: jobfile.Batch, Tasks: 1}
		if n := len(stages); n > 0 {
			s.After = []string{stages[n-1].Name}
		}
		stages = append(stages, s)
	}
	file := fmt.Sprintf(benchFile, name, number, 0.0001*float64(number+1))
	l.apply(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: name, Kind: "train", Spec: file}, Stages: stages})
	for _, s := range stages {
		task := id + "/" + s.Name + "/0"
		l.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w", Session: "s", Granted: wire.Resources{Cores: 1}}}})
		token, result := l.index, `{}`
		switch s.Kind {
		case stagekind.Train:
			e := make([]wire.EpochMetrics, epochs)
			for k := range e {
				of := 1 / float64(k+number+2)
				e[k] = wire.EpochMetrics{
					Epoch: k + 1, Loss: 0.5 + of, ValidLoss: 0.51 + of, ValidAUC: 0.8 - of, ValidAccuracy: 0.75 - of, Rate: 0.001, Seconds: 3 + of,
				}
			}
			l.apply(wire.CmdPutEpochs, wire.PutEpochs{Task: task, Token: token, Epochs: e})
			result = `{"answers_per_second":81234.5,"epochs":100,"weights_sha256":"ea5082ed310bbe747d3c7158983f329f0ad0211490775dee9d515a9e1a46e7d8"}`
		case stagekind.Test:
			const measures = `{"auc":0.7862,"accuracy":0.7356,"f1":0.8047,"log_loss":0.5191,"calibration_error":0.0158,"answers":47185}`
			result = `{"test":` + measures + `,"baselines":{"skill_mean":` + measures + `,"logistic":` + measures + `},"evaluation":{"text":"` + strings.Repeat("a report ", 300) + `"}}`
		default:
		}
		l.apply(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Result: json.RawMessage(result)})
	}
}

const loopback, elsewhere = "127.0.0.1:1", "192.0.2.1:1"

// measure benchmarks requests from the given client address, and reports the response size.
func (l *benchState) measure(name, from, path string) {
	a := newAPI(Deps{
		State: l.s, Consensus: leading{}, Progress: jobview.NewProgress(), Workers: FakeNode{}, Logger: slog.New(slog.DiscardHandler),
	})
	l.b.Run(name, func(b *testing.B) {
		size, began := 0, host.CPUTime()
		for b.Loop() {
			w := httptest.NewRecorder()
			r := httptest.NewRequestWithContext(b.Context(), http.MethodGet, path, nil)
			r.RemoteAddr = from
			r.Header.Set("Accept-Encoding", "gzip")
			a.mux.ServeHTTP(w, r)
			if w.Code != http.StatusOK {
				b.Fatalf("%d %s", w.Code, w.Body)
			}
			size = w.Body.Len()
		}
		b.ReportMetric((host.CPUTime()-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
		b.ReportMetric(float64(size)/1000, "kB/answer")
	})
}

// BenchmarkJobs lists jobs as the web UI and "cohort job list" do, with 100,000 jobs in the state.
func BenchmarkJobs(b *testing.B) {
	l := newBenchState(b)
	for k := range 100_000 - 200 {
		id := fmt.Sprintf("nightly%d-%06d", k%50, k)
		l.apply(wire.CmdSubmitJob, wire.SubmitJob{
			Job:    wire.Job{ID: id, Name: fmt.Sprint("nightly", k%50), Spec: "name: x\n"},
			Stages: []wire.Stage{{Name: "s", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
		})
		l.apply(wire.CmdStopJob, wire.StopJob{Job: id})
	}
	for k := range 200 {
		l.finish("retrain", k, 5)
	}
	l.measure("newest", loopback, "/v1/jobs?limit=200&result=test")
	l.measure("newest_with_results", loopback, "/v1/jobs?limit=200")
	l.measure("status", loopback, "/v1/jobs?limit=200&status=failed")
	l.measure("name", loopback, "/v1/jobs?limit=200&stages=0&name=retrain")
	l.measure("name_with_stages", loopback, "/v1/jobs?limit=200&name=retrain")
	l.measure("search", loopback, "/v1/jobs?limit=200&search=ghtly7-0")
	l.measure("search_for_nothing", loopback, "/v1/jobs?limit=200&search=none&since=1h&status=done")
}

// BenchmarkCompare sends the requests of the web UI's Compare view, for 200 runs of 100 epochs.
func BenchmarkCompare(b *testing.B) {
	l := newBenchState(b)
	for k := range 200 {
		l.finish("retrain", k, 100)
	}
	l.measure("curves", loopback, "/v1/compare?name=retrain")
	l.measure("curves_packed", elsewhere, "/v1/compare?name=retrain")
	l.measure("no_curves", loopback, "/v1/compare?epochs=no&name=retrain")
}
