package demo

import (
	"testing"

	"cohort/coordinator/jobfile"
)

func TestWithSharedHistory_SetsTheKeyOnlyWhereItIsNeeded(t *testing.T) {
	t.Parallel()
	deploy := jobfile.DefaultDeploy()
	tests := []struct {
		name string
		spec jobfile.Spec
		want bool
	}{
		{"no course", jobfile.Spec{Deploy: deploy}, true},
		{"course", jobfile.Spec{Deploy: deploy, Course: "music"}, false},
		{"no deployment", jobfile.Spec{}, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := withSharedHistory(test.spec).KeepHistory; got != test.want {
				t.Errorf("keep_history = %t, want %t", got, test.want)
			}
		})
	}
}
