package chaos

import (
	"testing"
	"testing/synctest"
)

func TestPollUntil_FailsOnceANodeHasExited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		exited := make(chan struct{})
		c := &Cluster{nodes: map[string]*process{"w1": {done: exited}}}
		calls := 0
		everyThird := func() (bool, error) {
			calls++
			return calls%3 == 0, nil
		}
		if err := c.PollUntil(t.Context(), "the job", everyThird); err != nil || calls != 3 {
			t.Errorf("got %v after %d calls, want success after 3", err, calls)
		}
		close(exited)
		if err := c.PollUntil(t.Context(), "the job", everyThird); err == nil {
			t.Error("got no error after a node exited")
		}
	})
}
