package expand_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestSubmit_WritesDefaultsThatFeatureLevelSupports(t *testing.T) {
	for level, want := range map[int]string{stagekind.ReliablePredictions - 1: "", stagekind.ReliablePredictions: jobfile.ForgettingBounded} {
		s, err := expand.Submit(schedulertest.ReKTFile, expand.Run{Level: level})
		if err != nil {
			t.Fatal(err)
		}
		stored, _, err := expand.ParseStored(&wire.Job{Spec: s.Text})
		if err != nil {
			t.Fatal(err)
		}
		if got := stored.Model.Forgetting; got != want {
			t.Errorf("level %d: stored model.forgetting = %q, want %q", level, got, want)
		}
		if d := cmp.Diff(s.Spec, stored); d != "" {
			t.Errorf("level %d: the stored file differs from the job (-job +stored):\n%s", level, d)
		}
	}
}

func TestSubmit_KeepsLegacySettingsThatJobFileSets(t *testing.T) {
	stored, _, err := expand.ParseStored(&wire.Job{Spec: schedulertest.ReKTFile})
	if err != nil {
		t.Fatal(err)
	}
	text, err := stored.WithEarlierRules().Text()
	if err != nil {
		t.Fatal(err)
	}
	s, err := expand.Submit(text, expand.Run{Level: stagekind.LargeBatches})
	if err != nil {
		t.Fatal(err)
	}
	if m, tr := s.Spec.Model, s.Spec.Train; m.Forgetting != jobfile.ForgettingUnbounded || tr.FirstAnswers != jobfile.FirstAnswersExcluded ||
		tr.BatchScaling != jobfile.BatchScalingFixed {
		t.Errorf("got forgetting %q, first answers %q and batch scaling %q, want the earlier rules", m.Forgetting, tr.FirstAnswers, tr.BatchScaling)
	}
	if _, err := expand.Submit(text, expand.Run{Level: stagekind.LargeBatches - 1}); err == nil {
		t.Error("a file with keys that the previous release cannot parse was accepted before the upgrade was finished")
	}
}

func TestSubmit_ScalesBatchOnlyIfBatchIsUnset(t *testing.T) {
	const level = stagekind.LargeBatches
	for _, c := range []struct {
		train string
		level int
		want  string
	}{
		{"{}", level, jobfile.BatchScalingAuto},
		{"{lr: 0.005}", level, jobfile.BatchScalingAuto},
		{"{}", level - 1, ""},
		{"{}", stagekind.LargerBatches, jobfile.BatchScalingLarge},
		{"{lr: 0.005}", stagekind.LargerBatches, jobfile.BatchScalingAuto},
		{"{}\ntune: {trials: 2, space: {train.lr: {values: [0.01, 0.02]}}}", stagekind.LargerBatches, jobfile.BatchScalingAuto},
		{"{batch_scaling: auto}", stagekind.LargerBatches, jobfile.BatchScalingAuto},
		{"{batch: 32}", level, ""},
		{"{schedule: constant}", level, ""},
		{"{batch_scaling: fixed}", level, jobfile.BatchScalingFixed},
	} {
		s := schedulertest.SubmitAsCLI(t, schedulertest.ReKTFile+"register: {model: m}\ntrain: "+c.train, c.level)
		if got := s.Spec.Train.BatchScaling; got != c.want || strings.Contains(s.Text, "batch_scaling") != (c.want != "") {
			t.Errorf("%+v: got train.batch_scaling %q and the file:\n%s", c, got, s.Text)
		}
		for _, stage := range s.Stages {
			if stage.Kind == stagekind.Register && (stage.Inputs["batch"] == "train/batch") != (c.want != "") {
				t.Errorf("%+v: the register stage has the inputs %v", c, stage.Inputs)
			}
		}
	}
}

func TestSubmit_RejectsSettingsBelowTheirFeatureLevel(t *testing.T) {
	for train, level := range map[string]int{
		"{first_answers: include}": stagekind.ReliablePredictions, "{batch_scaling: auto}": stagekind.LargeBatches,
		"{batch_scaling: large}": stagekind.LargerBatches, "{batch: 330}": stagekind.LargerBatches, "{workers: {max: 2, grow: always}}": wire.LevelGrowthLimit,
		"{}\ntune: {trials: 2, space: {train.batch: {values: [256, 512]}}}": stagekind.LargerBatches,
	} {
		if _, err := expand.Submit(schedulertest.ReKTFile+"train: "+train, expand.Run{Level: level}); err != nil {
			t.Errorf("%s at level %d: %v", train, level, err)
		}
		if _, err := expand.Submit(schedulertest.ReKTFile+"train: "+train, expand.Run{Level: level - 1}); err == nil {
			t.Errorf("%s was accepted at level %d", train, level-1)
		}
	}
}

func TestSubmit_AcceptsCourseAfterTheUpgrade(t *testing.T) {
	const file = "name: j\nkind: pipeline\nsource: {kind: attempts}\ncourse: algebra\n"
	if _, err := expand.Submit(file, expand.Run{Level: wire.LevelCourses - 1}); err == nil {
		t.Error("a course was accepted before the upgrade was finished")
	}
	if _, err := expand.Submit(file, expand.Run{Level: wire.LevelCourses}); err != nil {
		t.Error(err)
	}
}

func TestSubmit_ReKTWithoutItemsRequiresUpgrade(t *testing.T) {
	t.Parallel()
	text := schedulertest.ReKTFile + "data: {columns: {item: ''}}\n"
	for level, want := range map[int]bool{stagekind.ReliablePredictions - 1: false, stagekind.ReliablePredictions: true} {
		if _, err := expand.Submit(text, expand.Run{Level: level}); (err == nil) != want {
			t.Errorf("level %d: got error %v, want accepted %t", level, err, want)
		}
	}
}

func TestSubmit_AcceptsTimeUnitWithEpochAfterUpgrade(t *testing.T) {
	file := "name: j\nkind: import\ndata: {events: 'sha256:" + strings.Repeat("a", 64) + "', columns: {time_unit: s since 2001-01-01}}\n"
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.PlatformExports - 1}); err == nil {
		t.Error("an epoch was accepted before the upgrade was finished")
	}
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.PlatformExports}); err != nil {
		t.Error(err)
	}
}

func TestSubmit_AcceptsMergeSpellingsAfterTheUpgrade(t *testing.T) {
	file := "name: j\nkind: import\ndata: {events: 'sha256:" + strings.Repeat("a", 64) + "', columns: {merge_spellings: [skill]}}\n"
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.PlatformExports - 1}); err == nil {
		t.Error("merge_spellings was accepted before the upgrade was finished")
	}
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.PlatformExports}); err != nil {
		t.Error(err)
	}
}

func TestSubmit_AlternativeColumnsRequireAFeatureLevel(t *testing.T) {
	file := "name: j\nkind: import\ndata: {events: 'sha256:" + strings.Repeat("a", 64) + "', columns: {student: a || b}}\n"
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.CheckedGuesses - 1}); err == nil {
		t.Error("|| was accepted before the upgrade was finished")
	}
	if _, err := expand.Submit(file, expand.Run{Level: stagekind.CheckedGuesses}); err != nil {
		t.Error(err)
	}
}

func TestSubmit_PassesGrowAlwaysToTrainStage(t *testing.T) {
	for grow, want := range map[string]bool{jobfile.GrowAlways: true, jobfile.GrowAuto: false} {
		file := schedulertest.ReKTFile + "train: {workers: {max: 4, grow: " + grow + "}}"
		for _, s := range schedulertest.SubmitAsCLI(t, file, wire.LevelGrowthLimit).Stages {
			if s.Run == jobfile.Elastic && (s.GrowsAlways != want || s.Min != 1 || s.Tasks != 4) {
				t.Errorf("grow: %s: got the stage %+v", grow, s)
			}
		}
	}
}
