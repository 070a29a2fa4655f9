package doctor

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestCheckCoordinators_ReportsBackupProblems(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		reply wire.Checkup
		want  []string
	}{
		"healthy":     {reply: wire.Checkup{Encrypted: true}},
		"failed":      {reply: wire.Checkup{BackupFault: "permission denied"}, want: []string{"backup warn"}},
		"without key": {reply: wire.Checkup{NeedsBackupKey: true}, want: []string{"backup-key bad"}},
	} {
		var got []string
		for _, f := range checkCoordinators([]checkup{{id: "c1"}, {id: "c2", Checkup: test.reply}}) {
			if strings.HasPrefix(f.Check, "backup") && strings.Contains(f.Detail, "on c2") {
				got = append(got, f.Check+" "+f.Status)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
