package stage

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/source"
)

func TestReportHiddenRows_CoversEveryOutcome(t *testing.T) {
	t.Parallel()
	x := &extractor{hiddenRows: source.HiddenRowsNotice}
	done := wire.TaskResult{Result: []byte(`{"dataset":{}}`)}
	x.reportHiddenRows(&done, new(error))
	skipped := wire.TaskResult{Skip: "too little data"}
	x.reportHiddenRows(&skipped, new(error))
	failure := inputf("no events")
	x.reportHiddenRows(&wire.TaskResult{}, &failure)
	refusal := withHiddenRowsOf(done, inputf("answers would be lost"))
	for _, got := range []string{string(done.Result), skipped.Skip, failure.Error(), refusal.Error()} {
		if !strings.Contains(got, source.HiddenRowsNotice) {
			t.Errorf("got %q, want the notice about hidden rows", got)
		}
	}
}
