package job

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestSelectOutputs_OmitsStudentsAndUnsafeNames(t *testing.T) {
	t.Parallel()
	outputs := map[string]string{"report": "a", "predictions": "b", "../above": "c"}
	for name, c := range map[string]struct {
		kind         stagekind.Kind
		wanted, want []string // want is nil for an error
	}{
		"command":           {kind: stagekind.Exec, want: []string{"predictions", "report"}},
		"named output":      {kind: stagekind.Exec, wanted: []string{"report"}, want: []string{"report"}},
		"unknown output":    {kind: stagekind.Exec, wanted: []string{"other"}},
		"built-in stage":    {kind: stagekind.Evaluate, want: []string{"report"}},
		"named predictions": {kind: stagekind.Evaluate, wanted: []string{"predictions"}},
	} {
		got, err := selectOutputs(wire.Stage{Kind: c.kind, Status: wire.Done, Outputs: outputs}, c.wanted)
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: outputs (-want +got), with error %v:\n%s", name, err, diff)
		}
	}
}
