package state_test

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// startHalving submits job j with a study of several trials, of which one continues after the first rung.
func startHalving(t *testing.T, trials int) *log {
	t.Helper()
	l := newLog(t)
	l.node("a", "s-a", 9)
	study := fan(jobfile.StudyStage)
	study.Kind = stagekind.Tune
	study.Settings = fmt.Appendf(nil, `{"tune": {"sampler": "random", "trials": %d, "epochs": 4, "rungs": [2], "reduction": %[1]d,
		"space": {"train.lr": {"low": 0.001, "high": 0.1}}}}`, trials)
	l.submit("j", study)
	return l
}

// addRung adds a rung of a trial to the study of job j, and returns the name of its stage.
func (l *log) addRung(number, rung int) string {
	l.t.Helper()
	part := partOf(jobfile.StudyStage, jobfile.TrialStage(jobfile.StudyStage, number, rung))
	part.Kind = stagekind.Trial
	part.Settings = fmt.Appendf(nil, `{"number": %d, "rung": %d}`, number, rung)
	l.add(part)
	return part.Name
}

func (l *log) finishRung(stage string, value float64) {
	l.t.Helper()
	l.report("j", stage, wire.TaskResult{Result: fmt.Appendf(nil, `{"value": %g, "learning_rate": 0.02}`, value)})
}

// expectTrials checks the states of the trials of job j, and the number of ended trials in both views.
func (l *log) expectTrials(wantStates string, wantEnded int) {
	l.t.Helper()
	v := l.s.Read()
	study := jobview.Study(v, nil, new(l.stage(jobfile.StudyStage)), true)
	var states []string
	for _, trial := range study.Table {
		if trial.Pruned {
			states = append(states, "pruned")
		} else {
			states = append(states, string(trial.Status))
		}
	}
	if got := fmt.Sprint(states); got != wantStates {
		l.t.Errorf("trials = %s, want %s", got, wantStates)
	}
	if study.Ended != wantEnded {
		l.t.Errorf("ended trials of the study = %d, want %d", study.Ended, wantEnded)
	}
	parts := jobview.Of(v, nil, new(l.job("j")), 1).Stages[0].Parts
	if got := parts[wire.Done]; got != wantEnded {
		l.t.Errorf("ended parts of the stage = %d, want %d", got, wantEnded)
	}
}

func TestStudyView_EndsATrialOnlyOnce(t *testing.T) {
	t.Parallel()
	l := startHalving(t, 2)
	first := l.addRung(0, 0)
	second := l.addRung(1, 0)
	l.finishRung(first, 0.6)
	l.expectTrials("[pending pending]", 0)
	l.finishRung(second, 0.7)
	l.expectTrials("[pruned pending]", 1)
	last := l.addRung(1, 1)
	l.expectTrials("[pruned pending]", 1)
	l.finishRung(last, 0.8)
	l.expectTrials("[pruned done]", 2)
}

func TestStudyView_PrunesNoTrialOfAStoppedRung(t *testing.T) {
	t.Parallel()
	l := startHalving(t, 3)
	l.finishRung(l.addRung(0, 0), 0.6)
	l.finishRung(l.addRung(1, 0), 0.7)
	l.addRung(2, 0)
	l.must(wire.CmdStopJob, wire.StopJob{Job: "j"})
	l.expectTrials("[stopped stopped stopped]", 0)
}

func TestDescribeSearchedValues_ReplacesTheOverrides(t *testing.T) {
	t.Parallel()
	l := startHalving(t, 2)
	l.finishRung(l.addRung(0, 0), 0.6)
	l.must(wire.CmdCloseFan, wire.CloseFanOut{Job: "j", Stage: jobfile.StudyStage})
	const overrides = `{"train.batch_scaling": "large"}`
	result := `{"tune": {"best": ` + overrides + `, "trials": [{"params": ` + overrides + `}]}}`
	l.report("j", jobfile.StudyStage, wire.TaskResult{Result: []byte(result)})
	l.expectTrials("[pruned]", 1)

	v := l.s.Read()
	builder := jobview.Builder{Progress: jobview.NewProgress(), Now: time.Now}
	view := builder.Listed(v, nil, new(l.job("j")), 0, nil)
	const want = `{"best":{"train.lr":0.02},"value":0,"best_trial":0,"trials":[{"number":0,"rung":0,"epochs":0,"value":0,` +
		`"params":{"train.lr":0.02},"weights_sha256":""}],"importance":null}`
	if got := string(view.Result["tune"]); got != want {
		t.Errorf("result = %s, want %s", got, want)
	}
}
