package evaluate

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/worker/cores"
	"cohort/worker/train/traintest"
)

func TestFitBaseline_GivesTheResultOfTheInlineFit(t *testing.T) {
	t.Parallel()
	const byStudent = "split: {test: 0.3, valid: 0.2}\n"
	for name, lines := range map[string]string{
		"dkt without items": dktModel + byStudent, "rekt": rektModel + byStudent, "split by time": dktModel,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRound(t, 1, nil)
			run := runTimed(r, timedLog(30, byAbility), lines, nil)
			evaluation := run.assign(r, timedStage(r, lines, stagekind.Evaluate), nil)
			env := timedEnv(r)
			fitting := evaluation
			fitting.Stage.Inputs = run.assign(r, timedStage(r, lines, stagekind.Train), nil).Stage.Inputs
			fitted, err := FitBaseline(t.Context(), env, fitting)
			if err != nil {
				t.Fatal(err)
			}
			hash := fitted.Outputs[logistic]
			for _, kind := range []stagekind.Kind{stagekind.Evaluate, stagekind.Test} {
				a := evaluation
				traintest.SetKind(&a, kind)
				a.Stage.Inputs = maps.Clone(a.Stage.Inputs)
				want, err := Tasks().Run(t.Context(), env, a)
				if err != nil {
					t.Fatal(err)
				}
				a.Stage.Inputs[logistic] = hash
				counted, blobs := countReads(env)
				got, err := Tasks().Run(t.Context(), counted, a)
				if diff := cmp.Diff(want, got); err != nil || diff != "" {
					t.Errorf("%s: error %v (-inline +fitted earlier):\n%s", kind, err, diff)
				}
				if blobs.reads[hash] != 1 {
					t.Errorf("%s read the fitted weights %d times, want once", kind, blobs.reads[hash])
				}
			}
		})
	}
}

func TestFitBaseline_GivesRegisterTheSameCurriculum(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	run := runTimed(r, timedLog(30, byAbility), rektModel, nil)
	fitted, err := FitBaseline(t.Context(), timedEnv(r), run.assign(r, timedStage(r, rektModel, stagekind.Evaluate), nil))
	if err != nil {
		t.Fatal(err)
	}
	a := run.assign(r, timedStage(r, rektModel, stagekind.Register), nil)
	a.Stage.Inputs[curriculumFile] = fitted.Outputs[curriculumFile]
	env, blobs := countReads(timedEnv(r))
	registered, err := Register(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := registered.Outputs["manifest"], run["register"].Outputs["manifest"]; got != want {
		t.Errorf("manifest = %s, want %s", got, want)
	}
	if got := blobs.reads[a.Stage.Inputs["dataset"]]; got != 0 {
		t.Errorf("the dataset was read %d times, want 0", got)
	}
}

func TestFitBaseline_ReturnsTheCoreThatItBorrows(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, nil)
	run := runTimed(r, timedLog(30, byAbility), rektModel, nil)
	a := run.assign(r, timedStage(r, rektModel, stagekind.Evaluate), nil)
	env := timedEnv(r)
	want, err := FitBaseline(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	env.Share = cores.NewPool(4).Reserve(1, 0)
	got, err := FitBaseline(t.Context(), env, a)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("result (-one core +several cores):\n%s", diff)
	}
	if held := env.Share.Cores(); held != 1 {
		t.Errorf("the task ended with %d cores, want 1", held)
	}
}
