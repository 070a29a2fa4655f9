package node_test

import (
	"os"
	"path/filepath"
	"testing"

	"cohort/cli/node"
)

func TestReadCoordinatorFile_KeepsDefaultAlertsUnlessRefused(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]bool{"": true, "keep_defaults: false, ": false} {
		path := filepath.Join(t.TempDir(), "c.yaml")
		text := "{id: c, data_dir: d, alerts: {" + key + "rules: [{name: own, when: drift}]}}"
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := node.ReadCoordinatorFile(path, "")
		if err != nil {
			t.Fatal(err)
		}
		if f.Alerts.KeepDefaults != want {
			t.Errorf("%s: KeepDefaults = %t, want %t", text, f.Alerts.KeepDefaults, want)
		}
	}
}
