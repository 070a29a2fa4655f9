package jobfile_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestWarnings_NameAMissingModelKind(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{
		trainJob:                                    true,
		pipelineJob + "model: {hidden: 64}":         true,
		trainJob + "model: {kind: dkt}":             false,
		pipelineJob + "model: {kind: rekt}":         false,
		trainJob + "kind: import":                   false,
		trainJob + "kind: score\nscore: {model: m}": false,
		graphJob: false,
	} {
		if got := jobfile.Warnings([]byte(file), time.Time{}); slices.Contains(warnedKeys(got), "model.kind") != want {
			t.Errorf("%s\ngot %q, want a warning: %t", file, got, want)
		}
	}
}

// The test also checks the generated file, from which coordinators derive the warnings for other clients.
func TestWarnings_ListTheDefaultsThatAScheduleChanges(t *testing.T) {
	t.Parallel()
	const rekt = pipelineJob + "model: {kind: rekt}\n"
	setting := regexp.MustCompile(`\w+ is [0-9.]*[0-9]`)
	for _, c := range []struct{ file, want string }{
		{rekt + "train: {schedule: cosine}", "lr is 0.002, batch is 64, epochs is 200, patience is 10"},
		{rekt + "train: {schedule: constant, epochs: 6, patience: 0}", "lr is 0.002, batch is 64"},
		{rekt + "train: {schedule: cosine, epochs: 6}\ntune: {trials: 9, " + lrSpace + "}", "batch is 64, patience is 10"},
		{rekt + "train: {schedule: cosine, lr: 0.01, batch: 32, epochs: 6, patience: 0}", ""},
		{rekt + "train: {schedule: falling}", ""},
		{trainJob + "model: {kind: dkt}\ntrain: {schedule: cosine}", ""},
	} {
		generated, err := parse(t, c.file).Text()
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{c.file, generated} {
			got := strings.Join(jobfile.Warnings([]byte(text), time.Time{}), "\n")
			if strings.Join(setting.FindAllString(got, -1), ", ") != c.want || (got == "") != (c.want == "") {
				t.Errorf("%s\ngot %q, want %q", text, got, c.want)
			}
		}
	}
}
