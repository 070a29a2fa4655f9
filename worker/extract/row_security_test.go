package extract

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/source"
	"cohort/worker/task"
)

func TestNoteRowSecurity_CoversEveryOutcome(t *testing.T) {
	t.Parallel()
	done := wire.TaskResult{Result: []byte(`{"dataset":{}}`)}
	noteRowSecurity(source.HiddenRowsNotice, &done, new(error))
	skipped := wire.TaskResult{Skip: "too little data"}
	noteRowSecurity(source.HiddenRowsNotice, &skipped, new(error))
	failure := task.Inputf("no events")
	noteRowSecurity(source.HiddenRowsNotice, &wire.TaskResult{}, &failure)
	refusal := withRowSecurityOf(done, task.Inputf("answers would be lost"))
	for _, got := range []string{string(done.Result), skipped.Skip, failure.Error(), refusal.Error()} {
		if !strings.Contains(got, source.HiddenRowsNotice) {
			t.Errorf("got %q, want the notice about hidden rows", got)
		}
	}
}
