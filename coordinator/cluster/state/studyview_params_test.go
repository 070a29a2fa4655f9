package state_test

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestStudyView_ShowsTheUsedValueOfEachSearchedKey(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 9)
	search := fan(jobfile.StudyStage)
	search.Kind = stagekind.Tune
	search.Settings = []byte(`{"tune": {"space": {"model.hidden": {}, "train.batch": {}, "train.lr": {}}}}`)
	l.submit("j", search)
	trial := partOf(jobfile.StudyStage, "tune.0")
	trial.Kind = stagekind.Trial
	trial.Settings = []byte(`{"params": {"model.hidden": 32, "train.batch_scaling": "large"}}`)
	l.add(trial)
	checkParams := func(want string) {
		t.Helper()
		study, _ := l.s.Read().StudyOf(nil, "j")
		got, err := json.Marshal(jobview.Study(l.s.Read(), nil, study, true).Table[0].Params)
		if err != nil {
			t.Fatal(err)
		}
		if string(got) != want {
			t.Errorf("params = %s, want %s", got, want)
		}
	}
	checkParams(`{"model.hidden":32,"train.batch":"auto","train.lr":"auto"}`)

	const task = "j/tune.0/0"
	token := l.place(false, on(task, "a"))
	l.must(wire.CmdPutEpochs, wire.PutEpochs{Task: task, Token: token, Epochs: []wire.EpochMetrics{{Epoch: 1, Rate: 0.028}, {Epoch: 2}}})
	checkParams(`{"model.hidden":32,"train.batch":"auto","train.lr":0.028}`)

	l.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: token, Result: []byte(`{"batch": 256, "learning_rate": 0.028}`)})
	checkParams(`{"model.hidden":32,"train.batch":256,"train.lr":0.028}`)
}
