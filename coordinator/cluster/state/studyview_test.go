package state_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A trial that failed at a later rung cannot be the best, whatever its earlier value. If the study has a result, the
// trial named there is the best.
func TestStudyView_TakesBestTrialFromStudyResult(t *testing.T) {
	l := newLog(t)
	l.node("a", "s-a", 9)
	whole := fan(jobfile.StudyStage)
	whole.Kind = stagekind.Tune
	l.submit("j", whole)
	rung := func(number, rung int, value float64, fault string) {
		part := partOf(jobfile.StudyStage, fmt.Sprint(jobfile.StudyStage, ".", number, ".", rung))
		part.Kind, part.Settings = stagekind.Trial, fmt.Appendf(nil, `{"number": %d, "rung": %d}`, number, rung)
		l.add(part)
		task := "j/" + part.Name + "/0"
		r := wire.TaskResult{Task: task, Token: l.place(false, on(task, "a")), Outputs: map[string]string{}}
		if r.Result = fmt.Appendf(nil, `{"value": %g}`, value); fault != "" {
			r.Error, r.Cause, r.Result = fault, wire.CauseFatal, nil
		}
		l.must(wire.CmdTaskResult, r)
	}
	rung(0, 0, 0.9, "")
	rung(0, 1, 0, "the loss is no number")
	rung(1, 0, 0.5, "")
	rung(2, 0, 0.4, "")
	study, ok := l.s.Read().StudyOf(nil, "j")
	if !ok {
		t.Fatal("no study")
	}
	best := func(s *wire.Stage) *wire.Trial {
		v := jobview.Study(l.s.Read(), nil, s, true)
		if len(v.Table) != 3 || v.Table[1].Nodes[0] != "a" || v.Failed != 1 {
			t.Errorf("got %+v", v)
		}
		return v.Best
	}
	if b := best(study); b == nil || b.Number != 1 || b.Value != 0.5 {
		t.Errorf("the best is %+v", b)
	}
	said := *study
	said.Result, _ = json.Marshal(map[string]any{"tune": wire.Tuned{Number: 2}})
	if b := best(&said); b == nil || b.Number != 2 {
		t.Errorf("the best is %+v", b)
	}
	if v := jobview.Study(l.s.Read(), nil, study, false); v.Table != nil || v.Best.Number != 1 {
		t.Errorf("in a list: %+v", v)
	}
}

func TestStudyView_OmitsStoredImportanceOfFewTrials(t *testing.T) {
	for trials, want := range map[int]int{8: 0, 12: 1} {
		l := startHalving(t, trials)
		for number := range trials {
			l.finishRung(l.addRung(number, 0), 0.6)
		}
		study := l.stage(jobfile.StudyStage)
		study.Result = []byte(`{"tune": {"importance": {"train.lr": 0}}}`)
		if got := jobview.Study(l.s.Read(), nil, &study, false).Importance; len(got) != want {
			t.Errorf("%d trials: importance = %v, want %d figures", trials, got, want)
		}
	}
}
