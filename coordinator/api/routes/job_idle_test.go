package routes_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// addWorker registers a worker with the session "s".
func (b *bench) addWorker(id string, memoryMB int64) {
	b.t.Helper()
	node := wire.Node{ID: id, Session: "s", Resources: wire.Resources{Cores: 4, MemoryMB: memoryMB}, Stages: stagekind.Versions()}
	b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: node})
}

func (b *bench) assignTo(node, task string) (token uint64) {
	b.t.Helper()
	placement := wire.Placement{Task: task, Node: node, Session: "s", Granted: wire.Resources{Cores: 1}}
	return b.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{placement}})
}

// occupy runs a task of another job on a worker.
func (b *bench) occupy(node string, run jobfile.RunKind) {
	b.t.Helper()
	stage := wire.Stage{Name: "s", Kind: stagekind.Noop, Run: run, Tasks: 1}
	b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "on-" + node, Name: node}, Stages: []wire.Stage{stage}})
	b.assignTo(node, "on-"+node+"/s/0")
}

// expectIdleNote checks the note of job "j", up to its advice.
func (b *bench) expectIdleNote(want string) {
	b.t.Helper()
	j, err := b.api.JobStages(b.t.Context(), "j", "all")
	if err != nil {
		b.t.Fatal(err)
	}
	got, _, _ := strings.Cut(j.IdleNote, ";")
	if got != want {
		b.t.Errorf("idle note = %q, want %q", got, want)
	}
}

func TestGetJob_CountsIdleWorkersThatCouldTrain(t *testing.T) {
	for events, want := range map[int64]string{
		wire.MinDividedEvents - 1: "",
		wire.MinDividedEvents:     "2 workers are idle because train.workers is 1",
	} {
		b := newBench(t)
		b.ready()
		for _, id := range []string{"training", "free", "serving", "busy", "draining"} {
			b.addWorker(id, 4000)
		}
		b.addWorker("small", 100)
		b.occupy("serving", jobfile.Service)
		b.occupy("busy", jobfile.Batch)
		b.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "draining", Session: "s", Status: wire.NodeDraining})
		b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{
			{Name: "import", Kind: stagekind.Import, Run: jobfile.Batch, Tasks: 1},
			{
				Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 1, Min: 1, After: []string{"import"},
				Inputs: map[string]string{"dataset": "import/dataset"}, Resources: wire.Resources{Cores: 1, MemoryMB: 1000},
			},
		}})
		token := b.assignTo("training", "j/import/0")
		dataset := &wire.Dataset{ID: b.put([]byte("dataset")), Events: events}
		outputs := map[string]string{"dataset": dataset.ID}
		b.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/import/0", Token: token, Dataset: dataset, Outputs: outputs})
		b.expectIdleNote("")
		b.assignTo("training", "j/train/0")
		b.expectIdleNote(want)
		b.must(wire.CmdStopJob, wire.StopJob{Job: "j"})
		b.expectIdleNote("")
	}
}

func TestGetJob_NamesLagUntilTheLastTrialStarts(t *testing.T) {
	b := newBench(t)
	b.ready()
	for _, id := range []string{"w1", "w2", "w3"} {
		b.addWorker(id, 4000)
	}
	twoPoints := map[string]jobfile.TuneDomain{"train.lr": {Values: []any{0.1, 0.2}}}
	set := wire.TuneSettings{Tune: jobfile.TuneSpec{Trials: 12, Lag: 1, Sampler: "grid", Space: twoPoints}}
	b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{
		{Name: "tune", Kind: stagekind.Tune, Run: jobfile.Batch, Tasks: 1, Fan: true, Settings: raw(t, set)},
		{Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 1, Min: 1, After: []string{"tune"}},
	}})
	for number, want := range []string{"2 workers are idle because tune.lag is 1", ""} {
		trial := wire.Stage{Name: jobfile.TrialStage("tune", number, 0), Kind: stagekind.Trial, Run: jobfile.Batch, Of: "tune", Tasks: 1}
		b.must(wire.CmdAddStages, wire.AddStages{Job: "j", Stages: []wire.Stage{trial}})
		b.expectIdleNote("")
		task := "j/" + trial.Name + "/0"
		token := b.assignTo("w1", task)
		b.expectIdleNote(want)
		b.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token})
	}
}

func TestGetJob_NamesGPUKeyIfLargeReKTJobLeavesGPUIdle(t *testing.T) {
	const (
		gpuNote    = "1 GPU is idle because train.gpu does not request a GPU; set it to 1 to train on GPUs"
		workerNote = "1 worker is idle because train.workers is 1; raise it to run stage train on more workers"
	)
	for name, c := range map[string]struct {
		kind                          string
		gpu                           wire.GPU
		requested, granted            int // percent of a GPU
		isSmall, hasSpare, isDraining bool
		want                          string
	}{
		"idle GPU":            {kind: jobfile.ReKT, want: gpuNote},
		"idle GPU and worker": {kind: jobfile.ReKT, hasSpare: true, want: workerNote + ". " + gpuNote},
		"small log":           {kind: jobfile.ReKT, isSmall: true},
		"dkt":                 {kind: jobfile.DKT},
		"requested GPU":       {kind: jobfile.ReKT, requested: 100},
		"busy GPU":            {kind: jobfile.ReKT, granted: 25},
		"suspended GPU":       {kind: jobfile.ReKT, gpu: wire.GPU{Fault: "it failed its check"}},
		"old GPU":             {kind: jobfile.ReKT, gpu: wire.GPU{Capability: 6.1}},
		"draining worker":     {kind: jobfile.ReKT, isDraining: true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.ready()
			node := wire.Node{ID: "w", Session: "s", GPUs: []wire.GPU{c.gpu}, Stages: stagekind.Versions()}
			node.Resources = wire.Resources{Cores: 4, GPUs: wire.GPUs{100}}
			b.must(wire.CmdRegisterNode, wire.RegisterNode{Node: node})
			if c.hasSpare {
				b.addWorker("spare", 4000)
			}
			b.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{
				{Name: "import", Kind: stagekind.Import, Run: jobfile.Batch, Tasks: 1},
				{
					Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 1, Min: 1, After: []string{"import"},
					Inputs: map[string]string{"dataset": "import/dataset"}, GPU: c.requested,
					Settings: raw(t, wire.TrainSettings{Model: jobfile.ModelSpec{Kind: c.kind}}),
				},
			}})
			dataset := &wire.Dataset{ID: b.put([]byte("dataset")), Events: wire.MinDividedEvents}
			if c.isSmall {
				dataset.Events--
			}
			token := b.assignTo("w", "j/import/0")
			outputs := map[string]string{"dataset": dataset.ID}
			b.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/import/0", Token: token, Dataset: dataset, Outputs: outputs})
			b.expectIdleNote("")

			granted := wire.Resources{Cores: 1, GPUs: wire.GPUs{c.granted}}
			b.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/train/0", Node: "w", Session: "s", Granted: granted}}})
			if c.isDraining {
				b.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w", Session: "s", Status: wire.NodeDraining})
			}
			j, err := b.api.JobStages(t.Context(), "j", "all")
			if err != nil {
				t.Fatal(err)
			}
			if j.IdleNote != c.want {
				t.Errorf("idle note = %q, want %q", j.IdleNote, c.want)
			}
		})
	}
}
