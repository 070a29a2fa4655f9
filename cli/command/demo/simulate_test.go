package demo

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/mask"
)

func TestSimulateStudents_NamesThePublicMaskKey(t *testing.T) {
	t.Parallel()
	spec := specForSimulation(jobfile.DefaultSpec())
	_, err := simulateStudents(t.Context(), t.TempDir(), &spec)
	if err != nil {
		t.Fatal(err)
	}
	if spec.Mask.Key != mask.Public {
		t.Errorf("mask.key = %q, want %q", spec.Mask.Key, mask.Public)
	}
}

func TestSimulateStudents_KeepsTheUsersKey(t *testing.T) {
	t.Parallel()
	const want = "env:MASK_KEY"
	spec := specForSimulation(jobfile.DefaultSpec())
	spec.Mask.Key = want
	_, err := simulateStudents(t.Context(), t.TempDir(), &spec)
	if err != nil {
		t.Fatal(err)
	}
	if spec.Mask.Key != want {
		t.Errorf("mask.key = %q, want %q", spec.Mask.Key, want)
	}
}
