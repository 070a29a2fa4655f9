package systemtest

import (
	"log/slog"
	"strings"
	"testing"

	"cohort/cli/node"
	"cohort/dataplane/atrest"
	"cohort/dataplane/atrest/atresttest"
)

func TestSnapshotCommands_DoNotOverlookEncryption(t *testing.T) {
	t.Parallel()
	secret := atresttest.NewSecret(t)
	cluster, err := node.Start(t.Context(), node.Config{
		Workers: 1, DataDir: t.TempDir(), AtRest: atrest.Setting{Key: secret}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	dir := t.TempDir()
	run := func(command string, flags ...string) outcome {
		t.Helper()
		return cohort(t, "", []string{"COHORT_ADDR=" + cluster.URL()}, append([]string{"operator", "snapshot", command, dir}, flags...)...)
	}
	key := "--key-file=" + strings.TrimPrefix(secret, "file:")

	run("save").expect(t, 0, "warning: the cluster is encrypted at rest")
	plain := strings.TrimSpace(run("list", "-q").out)
	run("save", key).expect(t, 0, "")
	run("inspect").expect(t, 0, "warning: the newest snapshot")
	run("restore").expect(t, 5, "--key-file")
	run("restore", "--dry-run", key).expect(t, 0, "can be restored")
	run("restore", "--snapshot", plain).expect(t, 0, "")
}
