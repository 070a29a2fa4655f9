package state_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestMemoryFor_CountsAnswerIDs(t *testing.T) {
	const measuredPlain, measuredWithIDs = 1980, 4580 // MB, for 101 million answers
	for source, measured := range map[string]int64{
		`{}`:                             measuredPlain,
		`{"columns":{"id":"answer_id"}}`: measuredWithIDs,
		`{"source":{"kind":"attempts"}}`: measuredWithIDs,
	} {
		l := newLog(t)
		l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
		l.node("a", "s-a", 1)
		extract := batch("extract")
		extract.Settings = json.RawMessage(source)
		l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{extract}})
		l.must(wire.CmdTaskResult, wire.TaskResult{
			Task: "j/extract/0", Token: l.place(false, on("j/extract/0", "a")), Dataset: &wire.Dataset{ID: "d", Events: 101e6},
		})

		evaluate := wire.Stage{Job: "j", Kind: stagekind.Evaluate, Inputs: map[string]string{"dataset": "d"}}
		if got := l.s.Read().MemoryFor(&evaluate); got < measured || got > 2*measured {
			t.Errorf("%s: got %d MB, want %d to %d", source, got, measured, 2*measured)
		}
	}
}

func TestMemoryFor_CountsTheCheckOfAGPU(t *testing.T) {
	for name, c := range map[string]struct {
		gpu, offered int
		orCPU        bool
		precision    string
		want         bool
	}{
		"required GPU":      {gpu: 50, want: true},
		"auto with a GPU":   {gpu: 100, orCPU: true, offered: 100, want: true},
		"auto without GPUs": {gpu: 100, orCPU: true},
		"CPU only":          {offered: 100},
		"bf16":              {gpu: 100, offered: 100, precision: "bf16"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLog(t)
			l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
			l.nodeWithGPU("a", wire.GPU{}, c.offered)
			l.submit("j", batch("extract"))
			token := l.place(false, on("j/extract/0", "a"))
			l.must(wire.CmdTaskResult, wire.TaskResult{Task: "j/extract/0", Token: token, Dataset: &wire.Dataset{ID: "d", Events: 1e6}})

			train := wire.Stage{Job: "j", Kind: stagekind.Train, Inputs: map[string]string{"dataset": "d"}}
			train.Settings = json.RawMessage(`{"train":{"precision":"` + c.precision + `"}}`)
			onCPU := l.s.Read().MemoryFor(&train)
			train.GPU = c.gpu
			train.OrCPU = c.orCPU
			got := l.s.Read().MemoryFor(&train) > onCPU
			if got != c.want {
				t.Errorf("counts the check = %v, want %v", got, c.want)
			}
		})
	}
}
