package node

import (
	"errors"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/poll"
)

func encryptedCoordinator(t *testing.T) Coordinator {
	t.Helper()
	return Coordinator{
		ID: "c1", DataDir: t.TempDir(), HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		AtRest: atrest.Setting{Key: atresttest.NewSecret(t)}, Backups: backup.Schedule{To: t.TempDir(), Every: time.Hour},
	}
}

func TestStartCoordinator_NeedsBackupKeyBeforeEncrypting(t *testing.T) {
	t.Parallel()
	c := encryptedCoordinator(t)
	if _, err := StartCoordinator(t.Context(), c); !errors.Is(err, backup.ErrKeyRequired) {
		t.Fatalf("got %v, want ErrKeyRequired", err)
	}
	if !atrest.LacksKeys(c.DataDir) {
		t.Error("the refused directory has keys, so the next start would succeed")
	}
	for _, key := range []string{backup.NoKey, atresttest.NewSecret(t)} {
		c.Backups.Key = key
		if err := c.checkEncryption(); err != nil {
			t.Errorf("backup.key %s: got %v, want no error", key, err)
		}
	}
}

func TestStartCoordinator_EncryptedDirectoryStartsNoPlainBackups(t *testing.T) {
	t.Parallel()
	c := encryptedCoordinator(t)
	if _, err := openKeys(c.AtRest, c.DataDir, "coordinator", c.Logger); err != nil {
		t.Fatal(err)
	}
	n := mustStartCoordinator(t, c)
	api := client.New([]string{n.current().Addr()}, client.Options{Patience: time.Minute})
	defer api.Close()
	if _, err := api.SendAttempts(t.Context(), "", "ann", []wire.Attempt{{ID: "a1", Skill: "s"}}); err != nil {
		t.Fatal(err)
	}
	checkUp := func() wire.Checkup {
		reply, err := api.MachineCheckup(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	countSnapshots := func() int {
		found, _ := filepath.Glob(filepath.Join(c.Backups.To, "snapshots", "*")) // the pattern is valid
		return len(found)
	}
	poll.Until(t, "the failed backup", func() bool { return checkUp().BackupFault == backup.ErrKeyRequired.Error() })
	if !checkUp().NeedsBackupKey {
		t.Error("NeedsBackupKey = false, want true")
	}
	if got := countSnapshots(); got != 0 {
		t.Errorf("got %d snapshots, want none", got)
	}

	c.Backups.Key = backup.NoKey
	if err := n.Reload(jobfile.AlertsSpec{}, c.Backups); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "an unencrypted snapshot", func() bool { return countSnapshots() == 1 })
	if got := checkUp(); got.NeedsBackupKey || got.BackupFault != "" {
		t.Errorf("NeedsBackupKey = %t and BackupFault = %q, want neither", got.NeedsBackupKey, got.BackupFault)
	}
}
