package chaos

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane/support/seedtest"
)

// TestBitFlip_KeepsWeightsHashAndSuspendsWorker makes a worker compute wrongly in every step, after its self-test has
// passed. COHORT_SCHEDULES sets the number of schedules, and COHORT_SEED the first seed.
func TestBitFlip_KeepsWeightsHashAndSuspendsWorker(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos")
	first := seedtest.Seed(t)
	count := number(t, "COHORT_SCHEDULES", 1)
	l := newLab(t)
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", seed), func(t *testing.T) {
			l.open(t)
			before := countSuspensions(t, l.trial)
			model := Models()[1] // rekt, whose job is the shorter
			const workers = 3
			flip := DrawFlip(seed, workers)
			o := l.run(t, model, workers, Schedule{flip})
			if o.Hash != model.Golden {
				t.Errorf("got the hash %q, want %q; the job ended %s: %s", o.Hash, model.Golden, o.Status, o.Reason)
			}
			for _, fault := range o.Faults {
				t.Error(fault)
			}
			faulty := flip.Nodes[0]
			after := countSuspensions(t, l.trial)
			for id := range after {
				if id != faulty && after[id] > before[id] {
					t.Errorf("the healthy worker %s was blamed", id)
				}
			}
			if after[faulty] == before[faulty] && hasRestarted(t, l.trial, o.ID) {
				t.Errorf("training restarted, but the faulty worker %s was not blamed", faulty)
			}
			t.Logf("%s was blamed %d times, in %d rounds", faulty, after[faulty]-before[faulty], o.Training.Rounds)
		})
	}
}

// countSuspensions returns how often each node has logged that it computes wrong results.
func countSuspensions(t *testing.T, trial *Trial) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for _, id := range trial.IDs() {
		text, err := os.ReadFile(trial.LogFile(id))
		if err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		counts[id] = strings.Count(string(text), `failed a check" worker=`+id+` reason="it computes wrong results`)
	}
	return counts
}

// hasRestarted reports whether a job has trained its first epoch again after a later epoch. It has not if the bit flipped only
// after training.
func hasRestarted(t *testing.T, trial *Trial, job string) bool {
	t.Helper()
	steps, err := trial.Steps(job)
	if err != nil {
		t.Fatal(err)
	}
	later := slices.IndexFunc(steps, func(s Step) bool { return s.Epoch > 2 })
	return later >= 0 && slices.ContainsFunc(steps[later:], func(s Step) bool { return s.Epoch == 1 })
}
