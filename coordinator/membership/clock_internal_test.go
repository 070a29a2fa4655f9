package membership

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAnchors_AcceptClockJumpOnlyAfterProbation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const jump = 1000 * time.Hour
		a, began := newAnchors(time.Now()), time.Now()
		for ; time.Since(began) < 2*jumpProbation; <-time.After(time.Hour) {
			if got := a.earliest(time.Now().Add(jump)); !got.Equal(time.Now()) {
				t.Fatalf("after %v: got %v, want %v", time.Since(began), got, time.Now())
			}
		}
		if got, want := a.earliest(time.Now().Add(jump)), time.Now().Add(jump); !got.Equal(want) {
			t.Errorf("after the probation: got %v, want %v", got, want)
		}
	})
}
