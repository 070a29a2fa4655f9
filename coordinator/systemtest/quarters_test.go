//go:build quarter

package systemtest

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"cohort/dataplane/support/seedtest"
)

// Over many quarters with different students, retraining beats keeping the first model on average, and is never much
// worse in any week. COHORT_QUARTERS sets the number of quarters.
func TestQuarters_RetrainingBeatsKeepingFirstModel(t *testing.T) {
	t.Parallel()
	skipWithoutQuarters(t)
	count, err := strconv.Atoi(os.Getenv("COHORT_QUARTERS"))
	if err != nil || count < 1 {
		t.Fatalf("COHORT_QUARTERS must be a positive number: %v", err)
	}
	var all scores
	worst := 1.0
	out := t.Output()
	_, _ = fmt.Fprintln(out, "seed  promotions  production    live  first model  newest  worst week")
	for k := range count {
		seed := firstQuarter(t) + uint32(k)
		synctest.Test(t, func(t *testing.T) {
			q := newQuarter(t, seed)
			defer q.close()
			q.runWeeks(quarterWeeks)
			if len(q.scores) == 0 {
				t.Fatalf("seed %d: nothing came into production: %s", seed, strings.Join(q.lines, "\n"))
			}
			mean, low := q.summarize()
			_, _ = fmt.Fprintf(out, "%4d  %10d  %10.4f  %6.4f  %11.4f  %6.4f  %+10.4f\n", seed, promotions(q.lines), mean.production, mean.live, mean.first, mean.newest, low)
			all.first += mean.first / float64(count)
			all.production += mean.production / float64(count)
			all.newest += mean.newest / float64(count)
			all.live += mean.live / float64(count)
			worst = min(worst, low)
		})
	}
	_, _ = fmt.Fprintf(out, " all              %10.4f  %6.4f  %11.4f  %6.4f  %+10.4f\n", all.production, all.live, all.first, all.newest, worst)
	if math.Abs(all.live-all.production) > liveError {
		t.Errorf("the cluster counts an AUC of %.4f where it is %.4f", all.live, all.production)
	}
	if all.production <= all.first || worst < worstWeek {
		t.Errorf("production comes to %.4f, the first model to %.4f, the worst week to %+.4f; want more than the first, and no week below %g", all.production, all.first, worst, worstWeek)
	}
}

// skipWithoutQuarters skips a measurement unless COHORT_QUARTERS is set, as in "make soak".
func skipWithoutQuarters(t *testing.T) {
	t.Helper()
	if os.Getenv("COHORT_QUARTERS") == "" {
		t.Skip("a measurement: set COHORT_QUARTERS to run it")
	}
}

// liveError is the maximum mean difference between the live AUC and the AUC computed offline from the same answers.
const liveError = 0.005

// worstWeek is the lowest acceptable AUC gain of the production model over the first model in any week.
const worstWeek = -0.005

// firstQuarter returns the seed of the first quarter. Later quarters use consecutive seeds.
func firstQuarter(t *testing.T) uint32 {
	t.Helper()
	return uint32(seedtest.Fixed(t))
}
