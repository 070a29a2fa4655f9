package systemtest

// The files sequence_*_test.go test that any sequence of ordinary operations is safe. A simulated school with two
// courses performs the operations on three coordinators and two workers, and checks invariants after each step.

import (
	_ "embed"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

const (
	sequenceLength = 40 // steps that are generated for each seed
	sequenceSeeds  = 4  // seeds that run for a release
)

// The default seeds are fixed, so that a commit does not fail for a fault that it did not introduce. "make soak" tries
// new seeds. COHORT_SEED selects a single seed.
func TestSequences_KeepInvariants(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	last := tiertest.Pick[uint64](1, sequenceSeeds)
	length := sequenceLength
	if testing.Short() && os.Getenv("COHORT_SEED") == "" {
		last = 1
		length /= 4
	}
	testSeeds(t, last, func(seed uint64) userSteps { return generateSequence(seed, length) })
}

// testSeeds plays the sequences of the seeds from 1 to last, or only that of COHORT_SEED.
func testSeeds(t *testing.T, last uint64, generate func(seed uint64) userSteps) {
	first := uint64(1)
	if os.Getenv("COHORT_SEED") != "" {
		first = seedtest.Seed(t)
		last = first
	}
	for n := first; n <= last; n++ {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", n), func(t *testing.T) {
			t.Parallel()
			testSequence(t, generate(n))
		})
	}
}

// fixedSequences has lines of the form "NAME: SEQUENCE". Each sequence has exposed a fault, or uses operations that the
// default seeds lack.
//
//go:embed testdata/sequences.txt
var fixedSequences string

func TestSequences_KeepInvariantsInRegressionCases(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("each case trains several models")
	}
	for line := range strings.Lines(fixedSequences) {
		name, steps, _ := strings.Cut(line, ":")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			replaySequence(t, steps)
		})
	}
}

func TestSequences_Replay(t *testing.T) {
	steps := os.Getenv("COHORT_REPLAY")
	if steps == "" {
		t.Skip("COHORT_REPLAY is not set")
	}
	replaySequence(t, steps)
}

// replaySequence plays a sequence in text form, and logs the outcome of every step.
func replaySequence(t *testing.T, text string) {
	steps, err := parseSequence(text)
	if err != nil {
		t.Fatal(err)
	}
	if found := playSequence(t, steps, t.Logf); found != nil {
		t.Error(found)
	}
}

// testSequence plays a sequence. If it violates an invariant, the test fails with a shorter sequence that violates the
// same invariant.
func testSequence(t *testing.T, steps userSteps) {
	t.Logf("COHORT_REPLAY='%s'", steps) // in case a panic ends the process
	quiet := func(string, ...any) {}
	found := playSequence(t, steps, quiet)
	if found == nil {
		return
	}
	t.Logf("shrinking after %s", found)
	steps = shrinkSequence(steps[:found.step], func(shorter userSteps) bool {
		again := playSequence(t, shorter, quiet)
		if again == nil || again.invariant != found.invariant {
			return false
		}
		found = again
		return true
	})
	t.Errorf("%s\nCOHORT_REPLAY='%s' go test -run TestSequences_Replay ./coordinator/systemtest", found, steps)
}

// playSequence plays a sequence on a new cluster, and returns the first violation or nil.
func playSequence(t *testing.T, steps userSteps, logf func(string, ...any)) (found *violation) {
	synctest.Test(t, func(t *testing.T) {
		s := openSchool(t, logf)
		defer func() { s.close() }() // a restore replaces the cluster
		s.play(steps)
		found = s.violation
	})
	return found
}
