package jobfile_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
)

func TestParseSpec_ChecksPostgresMode(t *testing.T) {
	t.Parallel()
	const file = "name: n\nkind: pipeline\nsource: {kind: postgres, postgres: {url: 'env:URL', table: t, mode: MODE}}\n"
	for mode, want := range map[string]struct {
		forms bool
		fault string
	}{`""`: {}, "full": {forms: true}, "ful": {fault: `source.postgres.mode "ful" is unknown; did you mean full?`}} {
		s, err := jobfile.ParseSpec("job.yaml", []byte(strings.Replace(file, "MODE", mode, 1)))
		if want.fault != "" {
			if err == nil || !strings.Contains(err.Error(), want.fault) {
				t.Errorf("%s: %v", mode, err)
			}
			continue
		}
		if err != nil || s.Source.Postgres.HasForms() != want.forms {
			t.Errorf("%s: %v, %v", mode, s.Source.Postgres.HasForms(), err)
		}
	}
}
