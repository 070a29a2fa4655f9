package main

import (
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	shortStudents = 200
	shortAnswers  = 150
)

// The short form of the benchmark. With 200 students, two standard errors of a difference are about 0.4 skills for bkt
// and 0.3 for forgetting. Each minimum is at least that far below the difference that 1,000 students show.
func TestExperiment_PolicyBeatsThreeInARowBaseline(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("trains two models on 500 students each")
	}
	type minimum struct {
		arm              arm
		gained, retained float64 // differences from the baseline
	}
	api := connect(t)
	for w, minimums := range map[*world][]minimum{
		bktWorld():        {{skillsArm, 0, 0}, {itemsArm, 0, 0}, {starterArm, 0, 0}},
		forgettingWorld(): {{skillsArm, 0.6, 1}, {itemsArm, 0.9, 1.5}, {starterArm, 0.2, 0}, {lessonsArm, 0.2, 0}},
	} {
		e := &experiment{world: w, trained: mustTrain(t, api, w, trainingStudents), students: shortStudents, horizons: []int{shortAnswers}}
		baseline := mustRun(t, e, baselineArm)
		gains := map[arm]float64{}
		for _, want := range minimums {
			outcomes := mustRun(t, e, want.arm)
			gains[want.arm] = mean(outcomes, gained)
			moreGained, _ := pairedDifference(outcomes, baseline, gained)
			moreRetained, _ := pairedDifference(outcomes, baseline, retained)
			t.Logf("%s, %s: %+.2f gained, %+.2f retained", w.name, want.arm, moreGained, moreRetained)
			if moreGained < want.gained || moreRetained < want.retained {
				t.Errorf("%s, %s: got %+.2f gained and %+.2f retained, want at least %+.2f and %+.2f",
					w.name, want.arm, moreGained, moreRetained, want.gained, want.retained)
			}
		}
		got := mean(mustRun(t, e, noAfterArm), gained)
		if want := 0.9 * gains[skillsArm]; got < want {
			t.Errorf("%s: got %.2f skills gained without after, want at least %.2f", w.name, got, want)
		}
	}
}

// The figures are comparable between commits only while the student models and their seeds stay the same.
func TestExperiment_BaselineIsFixed(t *testing.T) {
	t.Parallel()
	got := map[string][2]float64{}
	for _, w := range worlds() {
		outcomes := mustRun(t, &experiment{world: w, students: 100, horizons: []int{shortAnswers}}, baselineArm)
		got[w.name] = [2]float64{mean(outcomes, gained), mean(outcomes, retained)}
	}
	want := map[string][2]float64{
		"bkt": {13.43, 13.43}, "forgetting": {10.08, 6.02}, "factors": {8.29, 8.29}, "memory": {5.03, 0.98},
		"guessing": {12.42, 12.42}, "placed": {1.22, 1.22},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("skills gained and retained (-want +got):\n%s", diff)
	}
}

func TestPairedDifference_IgnoresVariationBetweenStudents(t *testing.T) {
	t.Parallel()
	baseline := []outcome{{gained: 0}, {gained: 10}}
	difference, margin := pairedDifference([]outcome{{gained: 1}, {gained: 13}}, baseline, gained)
	if difference != 2 || math.Abs(margin-2) > 1e-12 {
		t.Errorf("got %v ± %v, want 2 ± 2", difference, margin)
	}
}

func mustRun(t *testing.T, e *experiment, a arm) []outcome {
	t.Helper()
	r, err := e.run(t.Context(), a)
	if err != nil {
		t.Fatal(err)
	}
	return r.outcomes[e.horizons[0]]
}

func TestExperiment_StarterSkipsWhatAPlacedStudentKnows(t *testing.T) {
	t.Parallel()
	e := &experiment{world: placedWorld(), students: 20, horizons: []int{500}}
	if ratio := mean(mustRun(t, e, starterArm), gained) / mean(mustRun(t, e, baselineArm), gained); ratio < 1.8 {
		t.Errorf("got %.2f times the baseline's gain, want at least 1.8", ratio)
	}
}

// All items of the world guessing are alike, so equal choices of skills give equal outcomes.
func TestExperiment_RecordingRetriesChangesNothing(t *testing.T) {
	t.Parallel()
	e := &experiment{world: guessingWorld(), trained: starterVersion(), students: 10, horizons: []int{shortAnswers}}
	if got, want := mustRun(t, e, retriesArm), mustRun(t, e, itemsArm); !slices.Equal(got, want) {
		t.Errorf("got %v with retries, want %v", got, want)
	}
}
