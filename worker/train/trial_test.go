package train

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/experiments/datasplit"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dkt/sequence"
	"cohort/worker/train/traintest"
)

// rung returns the settings for one rung (a stretch of epochs) of a trial. The callback, if not nil, may modify them.
func rung(number, epochs int, change func(*wire.TrainSettings)) wire.TrialSettings {
	s := wire.TrialSettings{TrainSettings: traintest.Settings(), Number: 5, Rung: number, Epochs: epochs, Params: map[string]json.RawMessage{
		"model.hidden": json.RawMessage("12"), "train.lr": json.RawMessage("0.03"),
	}}
	s.Train.Epochs = 6
	if change != nil {
		change(&s.TrainSettings)
	}
	return s
}

// runRung runs one rung of a trial. The two strings are the hashes of the previous rung's final state and of this
// rung's checkpoint; either may be empty.
func (r *round) runRung(s wire.TrialSettings, state, from string) wire.TaskResult {
	r.t.Helper()
	a := r.assignment(0, s)
	traintest.SetKind(&a, stagekind.Trial)
	a.Stage.Inputs["state"] = state
	again := *a.Round
	again.Number, again.From = again.Number+1, from
	r.Round, a.Round = again, &again
	result, err := Trial(r.t.Context(), r.env(0), a)
	if err != nil {
		r.t.Fatal(err)
	}
	return result
}

func decodeTrial(t *testing.T, r wire.TaskResult) (trial wire.Trial) {
	t.Helper()
	if err := json.Unmarshal(r.Result, &trial); err != nil || r.Outputs["trial"] == "" {
		t.Fatalf("%s, %v", r.Result, err)
	}
	return trial
}

// A trial that runs rung by rung must produce the same weights and blobs as an uninterrupted trial, even if it resumes
// from a checkpoint. Its weights must also match a plain training run with the trial's settings.
func TestTrial_ResumedTrialMatchesUninterruptedTrial(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*wire.TrainSettings){
		"plain":      nil,
		"cosine":     func(s *wire.TrainSettings) { s.Train.Schedule, s.Train.MinLR, s.Train.CycleMult = "cosine", 0.001, 1 },
		"early stop": func(s *wire.TrainSettings) { s.Train.Patience, s.Train.MinDelta = 1, 0.2 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRound(t, 1, traintest.NewStudents(80))
			through := r.runRung(rung(0, 6, change), "", "")
			first := r.runRung(rung(0, 1, change), "", "")
			second := r.runRung(rung(1, 4, change), first.Outputs["state"], "")
			third := r.runRung(rung(2, 6, change), second.Outputs["state"], "")
			if first.Outputs["state"] == "" || third.Outputs["state"] != "" {
				t.Errorf("states: %q after the first rung, %q after the last", first.Outputs["state"], third.Outputs["state"])
			}
			want, got := decodeTrial(t, through), decodeTrial(t, third)
			if got.Weights != want.Weights || got.Value != want.Value || got.Epochs != want.Epochs || through.Outputs["weights"] != third.Outputs["weights"] {
				t.Errorf("rung by rung %+v, through %+v", got, want)
			}
			if name == "early stop" && want.Epochs == 6 {
				t.Errorf("%+v did not stop early", want)
			}
			if name != "early stop" && (decodeTrial(t, first).Epochs != 1 || decodeTrial(t, second).Epochs != 4 || want.Epochs != 6) {
				t.Errorf("epochs of %+v, %+v, %+v", decodeTrial(t, first), decodeTrial(t, second), want)
			}
			r.mu.Lock()
			saved := r.checkpoints
			r.mu.Unlock()
			again := r.runRung(rung(0, 6, change), "", saved[0].Hash)
			if d := cmp.Diff(through.Outputs, again.Outputs); d != "" {
				t.Errorf("from a checkpoint: %s", d)
			}
			s := traintest.Settings()
			s.Model.Hidden, s.Train.LR, s.Train.Epochs = 12, 0.03, 6
			if change != nil {
				change(&s)
			}
			_, plain := trainAlone(t, s)
			if decode(t, plain).Weights != want.Weights {
				t.Errorf("a plain training comes to %s, the trial to %s", decode(t, plain).Weights, want.Weights)
			}
		})
	}
}

func TestTrial_StoresOutcomeWithoutTimings(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	a, b := r.runRung(rung(0, 2, nil), "", ""), r.runRung(rung(0, 2, nil), "", "")
	if d := cmp.Diff(a.Outputs, b.Outputs); d != "" {
		t.Error(d)
	}
	trial := decodeTrial(t, a)
	if trial.Number != 5 || trial.Rung != 0 || trial.Value <= 0.4 || string(trial.Params["model.hidden"]) != "12" {
		t.Errorf("%+v", trial)
	}
	if decode(t, a).Valid.AUC != trial.Value || a.Outputs["checkpoint"] != "" {
		t.Errorf("%s, %v", a.Result, a.Outputs)
	}
}

func TestTrain_AppliesSettingsChosenBySearch(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	hash, _, err := r.blobs.Put(t.Context(), strings.NewReader(`{"model.hidden":12,"train.lr":0.03}`))
	if err != nil {
		t.Fatal(err)
	}
	a := r.assignment(0, traintest.Settings())
	a.Stage.Inputs["best"] = hash
	got, err := Train(t.Context(), r.env(0), a)
	if err != nil {
		t.Fatal(err)
	}
	s := traintest.Settings()
	s.Model.Hidden, s.Train.LR = 12, 0.03
	_, want := trainAlone(t, s)
	if decode(t, got).Weights != decode(t, want).Weights {
		t.Error("the chosen settings come to other weights than the same written out")
	}
	for text, part := range map[string]string{
		`{"model.hidden":0.5}`: "model.hidden cannot be set to 0.5", `{"train.epochs":9}`: "not a tunable hyperparameter", `[1]`: "chosen settings", `{"model.hidden":0}`: "train:",
	} {
		hash, _, err := r.blobs.Put(t.Context(), strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		a := r.assignment(0, traintest.Settings())
		a.Stage.Inputs["best"] = hash
		if _, err := Train(t.Context(), r.env(0), a); err == nil || CauseOf(err) != wire.CauseFatal || !strings.Contains(err.Error(), part) {
			t.Errorf("%s: %v, want one that says %q", text, err, part)
		}
	}
	a.Stage.Inputs["best"] = "nowhere"
	if _, err := Train(t.Context(), r.env(0), a); err == nil || CauseOf(err) != wire.CauseTask {
		t.Errorf("settings that are not there: %v", err)
	}
}

// Each student outside the test part is tested in exactly one fold, which does not train on that student. Students in
// the test part are in no fold.
func TestCrossValidation_TestsEachStudentInExactlyOneFold(t *testing.T) {
	t.Parallel()
	const folds = 4
	main, tests := traintest.Settings().Split, map[string]int{}
	of, err := datasplit.PartByStudent(t.Context(), nil, "", main)
	if err != nil {
		t.Fatal(err)
	}
	for fold := 1; fold <= folds; fold++ {
		s := main
		s.Folds, s.Fold = folds, fold
		counts := map[sequence.Part]int{}
		for k := range 2000 {
			student := fmt.Sprintf("%032x", k)
			side, _ := of(student)
			part, ok := partInFold(of, s)(student)
			counts[part]++
			switch {
			case !ok:
				t.Fatal("a student without a side")
			case part == sequence.Test:
				tests[student]++
			case side == sequence.Test && part != sequence.Out, side != sequence.Test && part != side:
				t.Fatalf("fold %d: %s is %s, of the split %s", fold, student, part, side)
			}
		}
		if n := counts[sequence.Test]; n < 350 || n > 450 || counts[sequence.Train] < 800 || counts[sequence.Valid] < 200 {
			t.Errorf("fold %d: %v", fold, counts)
		}
	}
	for k := range 2000 {
		student := fmt.Sprintf("%032x", k)
		side, _ := of(student)
		if want := map[bool]int{true: 0, false: 1}[side == sequence.Test]; tests[student] != want {
			t.Fatalf("%s of part %s is tested on %d times", student, side, tests[student])
		}
	}
}
