package jobfile_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestPreset_SelectsTheLookupFileOfTheLog(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"events: train_task_1_2.csv":                 "task_1_2.csv",
		"events: task_1/test_public_task_4_more.csv": "task_3_4.csv",
		"events: answers.csv":                        "task_1_2.csv",
		"events: train_task_3_4.csv, lookup: {file: question_metadata_task_1_2.csv}": "task_1_2.csv",
	} {
		s, err := jobfile.ParseSpec("job.yaml", []byte("name: eedi\nkind: import\ndata: {preset: eedi2020, "+keys+"}\n"))
		if err != nil || !strings.HasSuffix(s.Data.Lookup.File, want) {
			t.Errorf("%s: got %q, %v, want %s", keys, s.Data.Lookup.File, err, want)
		}
		if got := jobfile.LookupWarning(s.Data.Events, s.Data.Lookup.File); (got != "") != strings.Contains(keys, "lookup") {
			t.Errorf("%s: got the warning %q, want a warning only for the explicit file", keys, got)
		}
	}
}
