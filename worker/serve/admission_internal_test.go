package serve

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sync/semaphore"
)

func TestAdmitStep_LimitsOnlyLongSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Replica{longSteps: semaphore.NewWeighted(longStepBudget)}
		admit := func(size int64, patience time.Duration, want bool) func() {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			release, err := r.admitStep(ctx, size)
			if (err == nil) != want {
				t.Fatalf("%d bytes: got error %v, want admission to be %t", size, err, want)
			}
			return release
		}
		release := admit(3*longStepBudget, time.Second, true)
		admit(longStep, time.Second, true)
		admit(longStep+1, time.Second, false)
		admit(-1, time.Second, false)
		release()

		releaseStalled := admit(longStepBudget, time.Second, true)
		defer admit(longStepBudget, 2*admissionTime, true)()
		releaseStalled()
		admit(longStep+1, time.Second, false)
	})
}
