package expand

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestCheckSameData_ComparesEverySectionThatDefinesTheDataset(t *testing.T) {
	const study = `name: search
kind: pipeline
source: {kind: lake, lake: {url: /exports}}
data: {columns: {student: user, skill: skill, correct: correct}}
mask: {key: "env:KEY"}
split: {seed: 1}
train: {epochs: 2}
`
	for name, c := range map[string]struct {
		old, new  string
		wantError bool
	}{
		"train":  {old: "epochs: 2", new: "epochs: 3"},
		"name":   {old: "search", new: "other", wantError: true},
		"source": {old: "/exports", new: "/other", wantError: true},
		"data":   {old: "user", new: "pupil", wantError: true},
		"mask":   {old: "env:KEY", new: "env:OTHER", wantError: true},
		"no key": {old: `mask: {key: "env:KEY"}`, new: ""},
		"public": {old: "env:KEY", new: "public", wantError: true},
		"split":  {old: "seed: 1", new: "seed: 2", wantError: true},
	} {
		t.Run(name, func(t *testing.T) {
			err := checkSameData(&wire.Job{ID: "study", Spec: study}, strings.Replace(study, c.old, c.new, 1))
			if got := err != nil; got != c.wantError {
				t.Errorf("error = %v, want an error: %t", err, c.wantError)
			}
		})
	}
}
