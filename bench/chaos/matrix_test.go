package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

// trialWait is the timeout of one job, including all of its faults.
const trialWait = 10 * time.Minute

// lab reuses one cluster for many trials, and replaces it after a failed trial.
type lab struct {
	binary   string
	dir      string // parent directory of the clusters
	clusters int    // number of clusters created
	trial    *Trial // nil until a cluster is opened
	stalls   []Stall
}

func newLab(t *testing.T, tags ...string) *lab {
	t.Helper()
	l := &lab{binary: binary(t, tags...), dir: t.TempDir()}
	t.Cleanup(func() {
		l.close(t)
		t.Logf("without a new step, by what happened before:\n%s", Table(l.stalls))
	})
	return l
}

// maxWorkers is the largest initial number of workers in the matrix.
const maxWorkers = 16

// open creates a cluster unless the lab already has one.
func (l *lab) open(t *testing.T) {
	t.Helper()
	if l.trial != nil {
		return
	}
	l.clusters++
	dir := filepath.Join(l.dir, strconv.Itoa(l.clusters))
	err := os.Mkdir(dir, 0o755)
	if err == nil {
		l.trial, err = NewTrial(l.binary, dir, maxWorkers+Spares)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (l *lab) close(t *testing.T) {
	if l.trial != nil {
		if err := l.trial.Close(); err != nil {
			t.Error(err)
		}
		l.trial = nil
	}
}

// run runs a schedule. If the test fails, the cluster's logs are printed and the cluster is discarded.
func (l *lab) run(t *testing.T, m Model, workers int, s Schedule) Outcome {
	t.Helper()
	l.open(t)
	t.Cleanup(func() {
		if t.Failed() && l.trial != nil {
			l.trial.Logs(os.Stderr)
			l.close(t)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), trialWait)
	defer cancel()
	t.Logf("%s, %d workers: %s", m.Name, workers, s)
	o, err := l.trial.Run(ctx, m, workers, s)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%.8s after %v, %d of %d events", o.Hash, o.Took.Round(time.Millisecond), len(o.Hits), len(s.moments()))
	return o
}

// prove runs a schedule, and checks that the weights have the golden hash and that no invariant was violated.
func (l *lab) prove(t *testing.T, m Model, workers int, s Schedule) {
	t.Helper()
	o := l.run(t, m, workers, s)
	if o.Hash != m.Golden {
		t.Errorf("the hash is %q, undisturbed it is %q; the job ended %s: %s", o.Hash, m.Golden, o.Status, o.Reason)
	}
	for _, fault := range o.Faults {
		t.Error(fault)
	}
	l.stalls = append(l.stalls, o.Stalls...)
	if len(s) > 0 && len(o.Hits) == 0 {
		t.Error("nothing happened while it trained: the job is too short")
	}
}

// TestMatrix_WeightsDoNotDependOnWorkersOrFaults checks that neither the worker count nor the fault schedule changes
// the weights. By default it runs a few combinations, alternating between the models. COHORT_MATRIX=some runs more of
// them, COHORT_MATRIX=each runs all of them, and COHORT_MATRIX=all runs all of them with both models.
func TestMatrix_WeightsDoNotDependOnWorkersOrFaults(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos-matrix")
	some := map[int][]string{1: {"all-killed", "join"}, 2: {"leader-killed"}, 3: {"network-cut", "pause-past-lease"}, 4: {"drain"}}
	matrix := os.Getenv("COHORT_MATRIX")
	if matrix == "some" {
		some = map[int][]string{
			1: {"nothing", "all-killed"},
			2: {"a-kill-every-2s", "pause-past-lease", "leader-killed"},
			3: {"network-cut", "grow-shrink-grow"},
			4: {"one-kill", "drain"},
			5: {"pause-within-lease", "join"},
		}
	}
	l := newLab(t)
	for _, workers := range []int{1, 2, 3, 4, 5, 8, maxWorkers} {
		for c, cell := range Cells() {
			if matrix != "all" && matrix != "each" && !slices.Contains(some[workers], cell.Name) {
				continue
			}
			for k, m := range Models() {
				if matrix == "all" || (c+k+workers)%2 == 0 {
					t.Run(fmt.Sprintf("%s-%d-workers-%s", m.Name, workers, cell.Name), func(t *testing.T) { l.prove(t, m, workers, cell.Schedule(workers)) })
				}
			}
		}
	}
}

// TestMatrix_DetectsNondeterministicFloatSums is the negative control. A binary that sums gradients as floats in
// arrival order must produce different hashes for different numbers of workers.
func TestMatrix_DetectsNondeterministicFloatSums(t *testing.T) {
	t.Parallel()
	joinSoakGroup(t, "chaos-matrix")
	l := newLab(t, "floatsums")
	for _, m := range Models() {
		hashes := map[string]bool{}
		for workers := range 2 {
			hashes[l.run(t, m, workers+1, nil).Hash] = true
		}
		if hashes[m.Golden] || len(hashes) < 2 {
			t.Errorf("%s: the matrix would not see that sums are inexact: %v", m.Name, hashes)
		}
	}
}

// TestRandomFaults_DoNotChangeWeights checks that random fault schedules do not change the weights. COHORT_SCHEDULES
// sets the number of schedules, and COHORT_SEED the first seed. The schedules alternate between the models.
func TestRandomFaults_DoNotChangeWeights(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos")
	tiertest.SkipRepetition(t, "the faults of TestMatrix_WeightsDoNotDependOnWorkersOrFaults in random combinations")
	first := seedtest.Seed(t)
	n := number(t, "COHORT_SCHEDULES", 1)
	l := newLab(t)
	for seed := first; seed < first+n; seed++ {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", seed), func(t *testing.T) {
			workers := DrawWorkers(seed)
			l.prove(t, Models()[seed%2], workers, Draw(seed, workers))
		})
	}
}

func number(t *testing.T, name string, otherwise uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}
