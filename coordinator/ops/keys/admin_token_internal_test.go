package keys

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable/durabletest"
)

// founder is a coordinator that creates the first admin's token on a disk with simulated power failures.
type founder struct {
	*Service
	disk *durabletest.Disk
}

// publish performs the steps of publishAuthority and maintainAdminToken, and returns an error if the simulated power
// fails. The state survives a power failure, because Raft syncs a command before it is committed.
func (f founder) publish(t *testing.T) error {
	t.Helper()
	if len(f.State.Read().Tokens(nil)) == 0 {
		token, err := f.generateAdminToken("authority")
		if err := errors.Join(err, f.disk.Step()); err != nil {
			return err
		}
		env, err := state.Envelope(wire.CmdPutToken, token, "test", "")
		if err != nil {
			t.Fatal(err)
		}
		if out := f.State.Apply(1, env); out.Code != wire.OK {
			t.Fatal(out.Error)
		}
	}
	return f.updateAdminTokenFile(t.Context(), f.State.Read())
}

func TestAdminToken_StaysUsableAfterPowerFailure(t *testing.T) {
	t.Parallel()
	for _, keepNames := range []bool{false, true} {
		for operations, cut := 0, true; cut; operations++ {
			t.Run(fmt.Sprintf("after %d operations, names kept %t", operations, keepNames), func(t *testing.T) {
				disk := durabletest.New(operations)
				core := service.Core{ID: "c1", State: state.New(), Log: slog.New(slog.DiscardHandler)}
				f := founder{&Service{Config: Config{Core: core, DataDir: t.TempDir()}, disk: disk}, disk}
				cut = f.publish(t) != nil
				disk.Restart(t, keepNames)
				if err := f.publish(t); err != nil {
					t.Fatal(err)
				}
				text, err := os.ReadFile(filepath.Join(f.DataDir, AdminTokenFile))
				secret, _ := access.ParseToken(strings.TrimSpace(string(text)))
				if _, known := f.State.Read().TokenOf(access.HashSecret(secret)); !known {
					t.Errorf("nobody gets in by %q, %v", text, err)
				}
			})
		}
	}
}

func TestNeedsFirstAdmin_IgnoresOtherRolesFromBeforeTLS(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		token wire.Token
		want  bool
	}{
		"earlier application": {token: wire.Token{Role: wire.AccessApp, Created: 4}, want: true},
		"earlier admin":       {token: wire.Token{Role: wire.AccessAdmin, Created: 4}},
		"later application":   {token: wire.Token{Role: wire.AccessApp, Created: 6}},
	} {
		if got := needsFirstAdmin([]*wire.Token{&c.token}, wire.Authority{Since: 5}); got != c.want {
			t.Errorf("%s: needsFirstAdmin = %t, want %t", name, got, c.want)
		}
	}
}
