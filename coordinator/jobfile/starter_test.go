package jobfile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
)

const courseFile = `name: algebra
kind: pipeline
source: {kind: attempts}
model: {kind: rekt}
register: {model: algebra, promote: true, starter: true}
`

func TestStarter_ReplacesOnlyDefaultGates(t *testing.T) {
	t.Parallel()
	spec, err := jobfile.ParseSpec("course.yaml", []byte(courseFile), "gates.accuracy=0.6")
	if err != nil {
		t.Fatal(err)
	}
	want := jobfile.DefaultGates()
	want.AUC = 0
	want.Accuracy = 0.6
	want.Starter = true
	if d := cmp.Diff(want, spec.Gates); d != "" || !spec.Validate.Drift {
		t.Errorf("validate.drift is %t, want true; gates (-want +got):\n%s", spec.Validate.Drift, d)
	}
	text, err := spec.Text()
	if err != nil {
		t.Fatal(err)
	}
	stored, err := jobfile.ParseSpec("stored", []byte(text))
	if err != nil || stored.Gates != want {
		t.Errorf("the stored file has the gates %+v, %v; want %+v", stored.Gates, err, want)
	}
}

func TestStarter_KeepsTheDefaultGatesIfDisabled(t *testing.T) {
	t.Parallel()
	spec, err := jobfile.ParseSpec("course.yaml", []byte(courseFile), "register.starter=false")
	if err != nil || spec.Gates != jobfile.DefaultGates() {
		t.Errorf("got %+v, %v; want the default gates", spec.Gates, err)
	}
}

func TestStarter_RejectsConflictingKeys(t *testing.T) {
	t.Parallel()
	for key, file := range map[string]string{
		"register.starter": strings.Replace(courseFile, "promote: true, ", "", 1),
		"stages[0].name":   courseFile + "stages: [{name: starter, kind: exec, exec: {command: [x]}}]\n",
	} {
		if _, err := jobfile.ParseSpec("course.yaml", []byte(file)); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("got %v, want an error in %s", err, key)
		}
	}
}
