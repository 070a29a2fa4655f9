package runs

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// measuredJob describes how a finished job was measured.
type measuredJob struct {
	file        string // lines of the job file
	dataset     int
	folds       string
	split       wire.Split
	valid, test int64
}

func (m measuredJob) sample(t *testing.T) sample {
	t.Helper()
	settings, err := json.Marshal(wire.TrainSettings{Split: m.split})
	if err != nil {
		t.Fatal(err)
	}
	stages := []*wire.Stage{
		{Name: "import", Kind: stagekind.Import, Outputs: map[string]string{"dataset": fmt.Sprintf("%064d", m.dataset), "folds": m.folds}},
		{Name: "train", Kind: stagekind.Train, Settings: settings},
	}
	result := wire.JobResult{ValidAnswers: m.valid}
	result.Test = &wire.Measures{Answers: m.test}
	return sampleOf(stages, SettingsOf(&wire.Job{Spec: "name: a\n" + m.file}, result).Effective, result)
}

func TestSample_DiffersOnlyInDataAndStudents(t *testing.T) {
	const monday = "data: {events: monday.csv}\n"
	const tuesday = "data: {events: tuesday.csv}\n"
	const filtered = "data: {events: monday.csv, filter: [{column: class, keep: [b]}]}\n"
	const erased = "data: {events: '" + jobfile.ErasedReference + "'}\n"
	upload := fmt.Sprintf("data: {events: 'sha256:%064d'}\n", 1)
	history := upload + "kind: pipeline\nsource: {kind: attempts}\n"
	first := measuredJob{file: monday}
	for _, c := range []struct {
		name string
		a, b measuredJob
		want string
	}{
		{"another model", first, measuredJob{file: monday + "model: {kind: rekt}"}, ""},
		{"the same file in a pipeline", first, measuredJob{file: monday + "kind: pipeline", dataset: 1}, ""},
		{"another file with the same dataset", first, measuredJob{file: tuesday}, ""},
		{"another file", first, measuredJob{file: tuesday, dataset: 1}, otherData},
		{"another filter", first, measuredJob{file: filtered, dataset: 1}, otherData},
		{"erased uploads", measuredJob{file: erased}, measuredJob{file: erased, dataset: 1}, otherData},
		{"another fraction", first, measuredJob{split: wire.Split{Valid: 0.1}}, otherStudents},
		{"another test fraction", first, measuredJob{split: wire.Split{Test: 0.1}}, otherStudents},
		{"another seed", first, measuredJob{split: wire.Split{Seed: 2}}, otherStudents},
		{"another fold file", measuredJob{folds: "a"}, measuredJob{folds: "b"}, otherStudents},
		{"an unused seed", measuredJob{folds: "a"}, measuredJob{folds: "a", split: wire.Split{Seed: 2}}, ""},
		{"a source that has grown", first, measuredJob{file: monday, dataset: 1, valid: 30}, otherData},
		{"a model that predicts fewer answers", first, measuredJob{valid: 30, test: 30}, ""},
		{"the same upload with other counts", measuredJob{file: upload}, measuredJob{file: upload, dataset: 1, valid: 30}, ""},
		{"an upload and new attempts", measuredJob{file: history}, measuredJob{file: history, dataset: 1, valid: 30}, otherData},
		{"a training window", first, measuredJob{split: wire.Split{TrainWindow: 1}}, otherStudents},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := c.a.sample(t).differenceFrom(c.b.sample(t)); got != c.want {
				t.Errorf("difference = %q, want %q", got, c.want)
			}
		})
	}
}

func TestChooseBest_RanksOnlyFinishedRunsOfOneGroup(t *testing.T) {
	usual := measuredJob{}.sample(t)
	smaller := measuredJob{split: wire.Split{Valid: 0.1}}.sample(t)
	c := wire.Comparison{Runs: []wire.ComparedRun{
		{ID: "low", Status: wire.Done, Best: &wire.EpochMetrics{ValidAUC: 0.6}},
		{ID: "high", Status: wire.Done, Best: &wire.EpochMetrics{ValidAUC: 0.7}},
		{ID: "lucky", Status: wire.Running, Best: &wire.EpochMetrics{ValidAUC: 0.8}},
		{ID: "skipped", Status: wire.Done, Skipped: "no new answers"},
	}}
	samples := []sample{usual, usual, smaller, {}}
	chooseBest(&c, samples)
	if c.BestRun != "high" {
		t.Errorf("best run = %q (%s), want high", c.BestRun, c.NoBestReason)
	}

	c = wire.Comparison{Runs: c.Runs}
	c.Runs[2].Status = wire.Done
	chooseBest(&c, samples)
	if c.BestRun != "" {
		t.Errorf("best run = %q, want none", c.BestRun)
	}
	if !strings.Contains(c.NoBestReason, otherStudents) {
		t.Errorf("reason = %q, want it to contain %q", c.NoBestReason, otherStudents)
	}
	var groups []int
	for _, run := range c.Runs {
		groups = append(groups, run.Group)
	}
	if diff := cmp.Diff([]int{1, 1, 2, 0}, groups); diff != "" {
		t.Errorf("groups (-want +got):\n%s", diff)
	}
}

func TestChooseBest_DoesNotRankCorrectedWithUncorrectedAUCs(t *testing.T) {
	trainedAt := func(kind string, level int) sample {
		train := &wire.Stage{Name: "train", Kind: stagekind.Train, Version: stagekind.VersionAt(stagekind.Train, level)}
		var result wire.JobResult
		result.Kind = kind
		return sampleOf([]*wire.Stage{train}, map[string]any{}, result)
	}
	const level = featurelevel.CorrectedValidation
	older := trainedAt(jobfile.ReKT, level-1)
	newer := trainedAt(jobfile.ReKT, level)
	for name, c := range map[string]struct {
		samples []sample
		want    string
	}{
		"before and after the upgrade": {[]sample{older, newer}, ""},
		"both before":                  {[]sample{older, older}, "high"},
		"both after":                   {[]sample{newer, newer}, "high"},
		"an older dkt model":           {[]sample{trainedAt("", level-1), newer}, "high"},
	} {
		t.Run(name, func(t *testing.T) {
			compared := wire.Comparison{Runs: []wire.ComparedRun{
				{ID: "low", Status: wire.Done, Best: &wire.EpochMetrics{ValidAUC: 0.6}},
				{ID: "high", Status: wire.Done, Best: &wire.EpochMetrics{ValidAUC: 0.7}},
			}}
			chooseBest(&compared, c.samples)
			if compared.BestRun != c.want {
				t.Errorf("best run = %q (%s), want %q", compared.BestRun, compared.NoBestReason, c.want)
			}
		})
	}
}
