package session

import (
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane/storage/durable/durabletest"
)

// A login revokes the old token only after the new token is saved. So the logins file must hold a valid token after a
// power cut at any point.
func TestLogin_KeepsValidTokenAfterPowerLoss(t *testing.T) {
	t.Parallel()
	const addr = "127.0.0.1:7070"
	for _, keepNames := range []bool{false, true} {
		for operations, cut := 0, true; cut; operations++ {
			t.Run(fmt.Sprintf("after %d operations, names kept %t", operations, keepNames), func(t *testing.T) {
				disk := durabletest.New(operations)
				p := &Session{Env: map[string]string{"XDG_CONFIG_HOME": t.TempDir()}, Disk: disk}
				valid := []string{"", "first"}
				for _, next := range []string{"first", "second"} {
					cut = p.SaveLogin(SavedLogin{addr, next}) != nil
					if cut {
						break
					}
					valid = []string{next, "second"}
				}
				disk.Restart(t, keepNames)
				if l, err := p.ReadLogins(); err != nil || !slices.Contains(valid, l.LoginTo(addr).Token) {
					t.Errorf("logged in by %+v, want one of %q: %v", l, valid, err)
				}
			})
		}
	}
}
