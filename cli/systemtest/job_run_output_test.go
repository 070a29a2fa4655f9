package systemtest

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestJobWait_PrintsLastOutputOfFailedCommand(t *testing.T) {
	t.Parallel()
	failed := job("j", wire.Failed)
	failed.Reason = "stage s failed: exec: sh: exit code 3" + privacy.LogHint
	failed.Stages = []wire.StageView{{Stage: wire.Stage{Name: "s", Kind: stagekind.Exec, Status: wire.Failed}}}
	ten := slices.Repeat([]string{"err | late"}, 10)
	for name, c := range map[string]struct{ log, want []string }{
		"standard error":  {log: []string{"err | KeyError", "out | buffered"}, want: []string{"err | KeyError"}},
		"standard output": {log: []string{"out | no rows"}, want: []string{"out | no rows"}},
		"long output":     {log: append([]string{"err | early"}, ten...), want: ten},
		"viewer":          {log: []string{privacy.HiddenConsole}},
	} {
		t.Run(name, func(t *testing.T) {
			pages := []any{wire.LogsReply{Lines: []wire.LogLine{{Task: "j/s2/0", Text: "err | other stage"}}}}
			for _, text := range c.log {
				pages = append(pages, wire.LogsReply{Lines: []wire.LogLine{{Task: "j/s/0", Text: text}}})
			}
			_, url := newFake(t, map[string][]any{"GET /v1/jobs/j": {failed}, "GET /v1/jobs/j/logs": append(pages, wire.LogsReply{})})
			o := cohort(t, "", nil, "job", "wait", "j", "--addr", url)
			o.expect(t, 8, failed.Reason)
			var got []string
			for line := range strings.Lines(o.err) {
				if strings.Contains(line, " | ") {
					got = append(got, strings.TrimSpace(line))
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("output = %q, want %q", got, c.want)
			}
		})
	}
}
