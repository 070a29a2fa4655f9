package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func selectedNames(t *testing.T, args ...string) (names []string) {
	t.Helper()
	o, err := parseOptions(args, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	checks, err := o.selectedChecks()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range checks {
		names = append(names, c.name)
	}
	return names
}

func TestOptions_SelectResultsBySegments(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"hashes", "doctor hashes/dkt hashes/rekt hashes/bf16"},
		{"peers/rekt", "doctor python peers/rekt"},
		{"pytorch", "doctor python jobs/pytorch"},
		{"jobs/*/2.5m/gpu", "doctor jobs/dkt/2.5m/gpu jobs/rekt/2.5m/gpu"},
		{"search/dkt --skip cpu train/dkt", "doctor profile/train/dkt search/dkt/default search/dkt/shared"},
		{"training", "doctor random/training"},
		{"thorough/memcheck", "doctor thorough/memcheck/dkt thorough/memcheck/rekt"},
	} {
		t.Run(test.args, func(t *testing.T) {
			if diff := cmp.Diff(strings.Fields(test.want), selectedNames(t, strings.Fields(test.args)...)); diff != "" {
				t.Errorf("names (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOptions_SelectAllPartsButThoroughInOrder(t *testing.T) {
	var parts []string
	for _, name := range selectedNames(t) {
		parts = append(parts, check{name: name}.part())
	}
	want := strings.Fields("doctor python hashes speed peers profile jobs search random")
	if diff := cmp.Diff(want, slices.Compact(parts)); diff != "" {
		t.Errorf("parts (-want +got):\n%s", diff)
	}
}

func TestExecute_RejectsInvalidArguments(t *testing.T) {
	for _, args := range []string{
		"hash", "--skip cpus", "memcheck", "hashes --skip hashes", "--deadline 1s", "--limit -1s", "--unknown",
		"--events missing.csv", "--events main.go --split main.go",
	} {
		if got := executeCommandLine(t.Context(), append(strings.Fields(args), "--list"), io.Discard, io.Discard); got != 2 {
			t.Errorf("%s: exit code = %d, want 2", args, got)
		}
	}
}

func TestInheritedVariables_HideTheUsersCluster(t *testing.T) {
	got := inheritedVariables([]string{"PATH=/bin", "COHORT_ADDR=a", "COHORT_TOKEN=t", "COHORT_GPU_FORM=8,4", "COHORT_SEED=7"})
	if diff := cmp.Diff([]string{"PATH=/bin", "COHORT_GPU_FORM=8,4", "COHORT_SEED=7"}, got); diff != "" {
		t.Errorf("variables (-want +got):\n%s", diff)
	}
}
