package jobfile_test

import (
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
)

func TestSubmissionWarnings_NameThePublicMaskKey(t *testing.T) {
	t.Parallel()
	const scoring = "kind: score\nscore: {model: m}\n"
	for _, c := range []struct {
		file string
		want bool
	}{
		{trainJob, true},
		{pipelineJob, true},
		{trainJob + "kind: import", true},
		{scoring + "name: a\nsource: {kind: lake, lake: {url: logs}}", true},
		{trainJob + scoring, false},
		{pipelineJob + "mask: {key: 'env:KEY'}", false},
		{"name: a\ndata: {events: 'dataset:" + strings.Repeat("a", 64) + "'}", false},
		{graphJob, false},
	} {
		stored, err := parse(t, c.file).Text()
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{c.file, stored} {
			warnings := strings.Join(jobfile.SubmissionWarnings([]byte(text), time.Time{}), "\n")
			if got := strings.Contains(warnings, jobfile.PublicMaskRisk); got != c.want {
				t.Errorf("%s\nwarns = %t, want %t", text, got, c.want)
			}
		}
	}
}

func TestSubmissionWarnings_SayHowToUseTheClustersMaskKey(t *testing.T) {
	t.Parallel()
	const want = "same reference as the coordinators' mask.key"
	got := strings.Join(jobfile.SubmissionWarnings([]byte(pipelineJob), time.Time{}), "\n")
	if !strings.Contains(got, want) {
		t.Errorf("warnings = %q, want them to contain %q", got, want)
	}
}
