package evaluate

import (
	"context"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/worker/task"
	"cohort/worker/train/traintest"
)

// runStage runs the task of a stage of the given kind.
func (r *round) runStage(env task.Env, kind stagekind.Kind, a wire.Assignment) wire.TaskResult {
	r.t.Helper()
	traintest.SetKind(&a, kind)
	result, err := Tasks()[kind](r.t.Context(), env, a)
	if err != nil {
		r.t.Fatal(err)
	}
	return result
}

func (r *round) manifestOf(result wire.TaskResult) wire.ModelManifest {
	r.t.Helper()
	m, err := readLineage(r.t.Context(), r.blobs, &wire.Lineage{Manifest: result.Version.Manifest})
	if err != nil {
		r.t.Fatal(err)
	}
	return m
}

// withOtherMetadata stores a copy of a weights file that differs only in its metadata.
func (r *round) withOtherMetadata(weights string) string {
	r.t.Helper()
	p, m, err := checkpoint.LoadWeights(r.t.Context(), r.blobs, weights)
	if err != nil {
		r.t.Fatal(err)
	}
	m.LongestPause++
	file, err := checkpoint.WeightsOf(p, m)
	if err == nil {
		weights, _, err = r.blobs.Put(r.t.Context(), file)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return weights
}

func TestEvaluate_FindsNewAdviceForEqualWeights(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	weights := r.trial(1)
	log := newMaskedLog(r, "key", 200, func(n int) (int, int) { return 0, n })
	env := r.env(0)
	env.Shards = log
	register := r.assignment(0, wire.RegisterSettings{TrainSettings: traintest.Settings(), Name: "dkt", MultiSkill: lake.Combine})
	register.Stage.Inputs = map[string]string{"weights": weights, "dataset": log.dataset}
	current := r.manifestOf(r.runStage(env, stagekind.Register, register))
	unfitted := current
	unfitted.Curriculum = &wire.Curriculum{}
	unconfirmed := current
	unconfirmed.ConfirmsProgress = false

	for name, c := range map[string]struct {
		production wire.ModelManifest
		candidate  string
		want       bool
	}{
		"identical rerun":     {current, weights, false},
		"other curriculum":    {unfitted, weights, true},
		"no ConfirmsProgress": {unconfirmed, weights, true},
		"other metadata":      {current, r.withOtherMetadata(weights), true},
		"other weights":       {unfitted, r.trial(2), false},
	} {
		a := r.evaluation(map[string]string{"weights": c.candidate, "production": weights})
		a.Production = &wire.Lineage{Manifest: r.put(c.production)}
		e := r.runStage(env, stagekind.Evaluate, a).Evaluation
		gate := wire.CheckGates(jobfile.GatesSpec{Improvement: 0.9}, *e)[0]
		if e.NewAdvice != c.want || gate.Pass != c.want {
			t.Errorf("%s: got NewAdvice %t and the gate %+v, want %t", name, e.NewAdvice, gate, c.want)
		}
	}
}

// listedVersions is a task.Registry that only lists versions.
type listedVersions struct {
	task.Registry
	all []wire.ModelVersion
}

func (l listedVersions) Versions(context.Context, string) ([]wire.ModelVersion, error) {
	return l.all, nil
}

func TestRegisterStarter_KeepsTheStoredVersion(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(1))
	register := func(course string, versions ...wire.ModelVersion) wire.TaskResult {
		env := r.env(0)
		env.Registry = listedVersions{all: versions}
		s := wire.RegisterSettings{Name: "m", CourseSettings: wire.CourseSettings{Course: course}}
		return r.runStage(env, stagekind.Starter, r.assignment(0, s))
	}
	old := r.manifestOf(register("latin"))
	old.ConfirmsProgress = false
	stored := wire.ModelVersion{Model: "m", Manifest: r.put(old)}
	if again := register("latin", stored); again.Version.Manifest != stored.Manifest {
		t.Errorf("same course: got %+v, want %+v", r.manifestOf(again), old)
	}
	if other := r.manifestOf(register("greek", stored)); !other.ConfirmsProgress {
		t.Errorf("other course: got %+v, want a new version that confirms progress", other)
	}
}
