package evaluate

import (
	"bytes"
	"encoding/json"
	"testing"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/worker/train/traintest"
)

func TestEvaluate_FindsTheKindOfUpdate(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	production := r.trial(1)
	candidate := r.withOtherMetadata(r.trial(2)) // a fitted value is not a rule
	whole := func(n int) (int, int) { return 0, n }
	log := newMaskedLog(r, "key", allStudents, whole)
	earlier := newMaskedLog(r, "key", oldStudents, whole).dataset
	remasked := newMaskedLog(r, "other", oldStudents, whole).dataset
	env := r.env(0)
	env.Shards = log
	manifest, err := lake.ReadManifest(t.Context(), env.Blobs, log.dataset)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.MarshalIndent(manifest, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	reencoded, _, err := env.Blobs.Put(t.Context(), bytes.NewReader(text))
	if err != nil || reencoded == log.dataset {
		t.Fatalf("got the ID %s and the error %v, want another ID for the same events", reencoded, err)
	}

	type setup struct {
		old    wire.ModelManifest
		inputs map[string]string

		remaining *wire.RemainingData
	}
	for name, c := range map[string]struct {
		change func(*setup)
		want   wire.Update
	}{
		"new data":          {func(*setup) {}, wire.UpdateData},
		"same data":         {func(s *setup) { s.old.Dataset = log.dataset }, ""},
		"other encoding":    {func(s *setup) { s.old.Dataset = reencoded }, ""},
		"same weights":      {func(s *setup) { s.inputs["weights"] = production }, ""},
		"other mask key":    {func(s *setup) { s.old.Dataset = remasked }, wire.UpdateRules},
		"earlier rules":     {func(s *setup) { s.old.ConfirmsProgress = false }, wire.UpdateRules},
		"other kernels":     {func(s *setup) { s.old.Train.Kernels = "neon" }, wire.UpdateData},
		"other rate":        {func(s *setup) { s.old.Train.LR *= 2 }, wire.UpdateData},
		"other window":      {func(s *setup) { s.old.Split.TrainWindow = 1 }, wire.UpdateData},
		"other multi_skill": {func(s *setup) { s.old.MultiSkill = lake.First }, wire.UpdateData},
		"tuned rate":        {func(s *setup) { s.inputs["best"] = r.put(map[string]float64{"train.lr": 0.123}) }, wire.UpdateData},
		"erasure":           {func(s *setup) { s.remaining = &wire.RemainingData{Dataset: log.dataset} }, ""},
		"erasure deadline":  {func(s *setup) { s.remaining = &wire.RemainingData{Dataset: log.dataset, Deadline: 1} }, wire.UpdateErasure},
		"erasure deadline and other encoding": {func(s *setup) {
			s.remaining = &wire.RemainingData{Dataset: reencoded, Deadline: 1}
		}, wire.UpdateErasure},
		"erasure deadline, new data and same weights": {func(s *setup) {
			s.remaining = &wire.RemainingData{Dataset: earlier, Deadline: 1}
			s.inputs["weights"] = production
		}, wire.UpdateData},
		"earlier rules and other dropout": {func(s *setup) {
			s.old.ConfirmsProgress = false
			s.old.Spec.Dropout += 0.1
		}, wire.UpdateRules},
		"same data and other dropout": {func(s *setup) {
			s.old.Dataset = log.dataset
			s.old.Spec.Dropout += 0.1
		}, ""},
	} {
		set := traintest.Settings()
		s := setup{
			old: wire.ModelManifest{
				Dataset: earlier, Window: set.Window, Split: set.Split, Spec: set.Model, Train: set.Train,
				MultiSkill: lake.Combine, ConfirmsProgress: true,
			},
			inputs: map[string]string{"weights": candidate, "production": production},
		}
		c.change(&s)
		a := r.evaluation(s.inputs)
		a.Production = &wire.Lineage{Manifest: r.put(s.old), Remaining: s.remaining}
		e := r.runStage(env, stagekind.Evaluate, a).Evaluation
		if e.Update != c.want {
			t.Errorf("%s: got the update %q, want %q", name, e.Update, c.want)
		}
		if e.Level == 0 || len(e.Baselines) == 0 {
			t.Errorf("%s: got the level %d and the baselines %v, want both to be set", name, e.Level, e.Baselines)
		}
	}
}

func TestHasNewRules_IgnoresTheRulesOfAnotherKind(t *testing.T) {
	t.Parallel()
	dkt := checkpoint.Model{CarriesStates: true}
	earlierReKT := checkpoint.Model{Shape: kernels.Shape{Architecture: "rekt"}}
	rekt := checkpoint.Model{Shape: earlierReKT.Shape, CarriesStates: true, CorrectsStudents: true}
	withTarget := rekt
	withTarget.Mastered = &wire.MasteryPromise{Right: 0.8}
	for name, tc := range map[string]struct {
		production, candidate checkpoint.Model
		want                  bool
	}{
		"same rules":              {production: rekt, candidate: rekt},
		"a new release's rules":   {production: earlierReKT, candidate: rekt, want: true},
		"another kind":            {production: rekt, candidate: dkt},
		"another kind and target": {production: dkt, candidate: withTarget, want: true},
	} {
		c := &comparison{rules: servingRulesOf(tc.candidate), production: &production{Model: tc.production}}
		if got := c.hasNewRules(wire.ModelManifest{ConfirmsProgress: true}); got != tc.want {
			t.Errorf("%s: has new rules = %t, want %t", name, got, tc.want)
		}
	}
}
