package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// A member that restarts causes no warning, but a member that stays down does. Other errors cause a warning
// immediately.
func TestRaftLogger_WarnsAboutUnresponsiveMemberOnlyIfItStaysDown(t *testing.T) {
	t.Parallel()
	const silent, broken = "failed to heartbeat to", "failed to commit logs"
	synctest.Test(t, func(t *testing.T) {
		s := sink{reported: map[string]*report{}}
		count := func(msg string, during time.Duration) (warnings int) {
			for end := time.Now().Add(during); time.Now().Before(end); <-time.After(time.Second) {
				if s.shouldWarn(msg) {
					warnings++
				}
			}
			return warnings
		}
		for range 3 {
			if n := count(silent, 8*time.Second); n != 0 {
				t.Errorf("%d warnings of a restart", n)
			}
			<-time.After(restartTime + time.Second)
		}
		if n := count(silent, 90*time.Second); n != 2 {
			t.Errorf("%d warnings of a member that is away for 90 s, want 2", n)
		}
		if n := count(broken, 8*time.Second); n != 1 {
			t.Errorf("%d warnings of another error, want 1", n)
		}
	})
}
