package evaluate

import (
	"encoding/json"
	"slices"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/train"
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
		"same weights":      {func(s *setup) { s.inputs["weights"] = production }, ""},
		"other mask key":    {func(s *setup) { s.old.Dataset = remasked }, wire.UpdateRules},
		"earlier rules":     {func(s *setup) { s.old.ConfirmsProgress = false }, wire.UpdateRules},
		"other kernels":     {func(s *setup) { s.old.Train.Kernels = "neon" }, wire.UpdateData},
		"other rate":        {func(s *setup) { s.old.Train.LR *= 2 }, ""},
		"other window":      {func(s *setup) { s.old.Split.TrainWindow = 1 }, ""},
		"other multi_skill": {func(s *setup) { s.old.MultiSkill = lake.First }, ""},
		"tuned rate":        {func(s *setup) { s.inputs["best"] = r.put(map[string]float64{"train.lr": 0.123}) }, wire.UpdateData},
		"erasure":           {func(s *setup) { s.remaining = &wire.RemainingData{Dataset: log.dataset} }, ""},
		"erasure deadline":  {func(s *setup) { s.remaining = &wire.RemainingData{Dataset: log.dataset, Deadline: 1} }, wire.UpdateErasure},
		"erasure deadline, new data and same weights": {func(s *setup) {
			s.remaining = &wire.RemainingData{Dataset: earlier, Deadline: 1}
			s.inputs["weights"] = production
		}, wire.UpdateData},
		"earlier rules and other dropout": {func(s *setup) {
			s.old.ConfirmsProgress = false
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

func TestFindChangedSettings_IgnoresTheNewDefaultOfTheTrainingLength(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		production, candidate string
		want                  []string
	}{
		{production: jobfile.LengthAdaptive, candidate: jobfile.LengthScaled},
		{production: jobfile.LengthScaled, candidate: jobfile.LengthAdaptive},
		{production: jobfile.LengthAuto, candidate: jobfile.LengthScaled, want: []string{"train.length"}},
		{production: jobfile.LengthAdaptive, candidate: jobfile.LengthFixed, want: []string{"train.length"}},
	} {
		c := &comparison{data: &train.Corpus{Set: &lake.ShardSet{}}}
		c.s.Train = jobfile.TrainSpec{Schedule: jobfile.Falling, Length: tc.candidate}
		manifest := wire.ModelManifest{Train: jobfile.TrainSpec{Schedule: jobfile.Falling, Length: tc.production}}
		got, err := c.findChangedSettings(t.Context(), manifest)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("from %s to %s: changed settings = %q, want %q", tc.production, tc.candidate, got, tc.want)
		}
	}
}

func TestFindChangedSettings_IgnoresDKTDefaultsOfAnotherLogSize(t *testing.T) {
	t.Parallel()
	settings := func(scaling string, batch int, rate float64, patience int) jobfile.TrainSpec {
		return jobfile.TrainSpec{BatchScaling: scaling, Batch: batch, LR: rate, Patience: patience}
	}
	const large, auto = jobfile.BatchScalingLarge, jobfile.BatchScalingAuto
	open := settings(large, 0, 0, jobfile.PatienceBySize)
	for name, tc := range map[string]struct {
		production, candidate jobfile.TrainSpec
		want                  []string
	}{
		"a small log":            {production: settings(large, 64, 0.001, 10), candidate: open},
		"a large log":            {production: settings(large, 256, 0.004, 3), candidate: open},
		"few long sequences":     {production: settings(large, 64, 0.001, 3), candidate: open},
		"an earlier release":     {production: settings("", 64, 0.001, 10), candidate: open},
		"a rate that is removed": {production: settings(auto, 64, 0.02, 10), candidate: open, want: []string{"train.lr"}},
		"an upgrade to the early default": {
			production: settings(large, 64, 0.001, 10), candidate: settings(jobfile.BatchScalingEarly, 0, 0, jobfile.PatienceBySize),
		},
		"a rate that is edited": {
			production: settings(auto, 64, 0.02, 3), candidate: settings(auto, 64, 0.01, jobfile.PatienceBySize), want: []string{"train.lr"},
		},
		"a patience that is added": {
			production: settings(large, 256, 0.004, 3), candidate: settings(large, 0, 0, 10), want: []string{"train.patience"},
		},
	} {
		c := &comparison{data: &train.Corpus{Set: &lake.ShardSet{}}}
		c.s.Train = tc.candidate
		got, err := c.findChangedSettings(t.Context(), wire.ModelManifest{Train: tc.production})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: changed settings = %q, want %q", name, got, tc.want)
		}
	}
}

func TestEvaluate_NamesTheSettingsThatSwitchOffAcceptNewer(t *testing.T) {
	t.Parallel()
	r := newRound(t, 1, traintest.NewStudents(80))
	inputs := map[string]string{"production": r.trial(1), "weights": r.trial(2)}
	env := r.env(0)
	env.Shards = newMaskedLog(r, "key", allStudents, func(n int) (int, int) { return 0, n })
	set := traintest.Settings()
	old := wire.ModelManifest{
		Dataset: wire.ErasedFile, Window: set.Window, Split: set.Split, Spec: set.Model, Train: set.Train, MultiSkill: lake.First,
	}
	old.Split.TrainWindow = 1
	for name, c := range map[string]struct {
		acceptsNewer bool
		want         []string
	}{
		"accept_newer":    {acceptsNewer: true, want: []string{"split.train_window", "data.multi_skill"}},
		"without the key": {},
	} {
		a := r.evaluation(inputs)
		a.Production = &wire.Lineage{Manifest: r.put(old)}
		var settings wire.EvaluateSettings
		err := json.Unmarshal(a.Stage.Settings, &settings)
		if err != nil {
			t.Fatal(err)
		}
		settings.Gates.AcceptNewer = c.acceptsNewer
		a.Stage.Settings, err = json.Marshal(settings)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.runStage(env, stagekind.Evaluate, a).Evaluation.ChangedSettings; !slices.Equal(got, c.want) {
			t.Errorf("%s: got the changed settings %q, want %q", name, got, c.want)
		}
	}
}
