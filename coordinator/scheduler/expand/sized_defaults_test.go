package expand_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

const defaultDKTFile = "name: j\nkind: pipeline\nsource: {kind: lake, lake: {url: /lake}}\nmodel: {kind: dkt}\n"

func TestSubmit_SizesDKTByTheRulesOfTheFirstSubmission(t *testing.T) {
	for name, c := range map[string]struct {
		run          expand.Run
		wantBatch    int // on a large log
		wantPatience int // on a medium log
	}{
		"a new job":         {run: expand.Run{Level: featurelevel.EarlyStopping}, wantBatch: 256, wantPatience: 3},
		"an extended study": {run: expand.Run{Level: featurelevel.EarlyStopping, Extends: "j-1"}, wantBatch: 64, wantPatience: 10},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := expand.Submit(defaultDKTFile, c.run)
			if err != nil {
				t.Fatal(err)
			}
			again, err := expand.Submit(s.Text, expand.Run{Level: featurelevel.Newest})
			if err != nil {
				t.Fatal(err)
			}
			for job, spec := range map[string]jobfile.Spec{"the job": s.Spec, "its stored file, submitted again,": again.Spec} {
				if got := spec.Train.ForLogSize(jobfile.LargeLog, jobfile.LargeLogSequences).Batch; got != c.wantBatch {
					t.Errorf("%s has the batch size %d on a large log, want %d", job, got, c.wantBatch)
				}
				if got := spec.Train.ForLogSize(jobfile.MediumLog, 0).Patience; got != c.wantPatience {
					t.Errorf("%s has the patience %d on a medium log, want %d", job, got, c.wantPatience)
				}
			}
		})
	}
}

func TestParseStored_LeavesNoKeysOfAnEarlierDKTJobOpen(t *testing.T) {
	spec, _, err := expand.ParseStored(&wire.Job{Spec: defaultDKTFile})
	if err != nil {
		t.Fatal(err)
	}
	if got := spec.WithCurrentRules().Train.BatchScaling; got != "" {
		t.Errorf("train.batch_scaling = %q, want none", got)
	}
}
