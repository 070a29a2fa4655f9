package cli

import (
	"encoding/json"
	"testing"

	"cohort/coordinator/wire"
)

func TestDescribeRun_SaysWhyAVersionIsNotPromoted(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ reason, promoted, skipped, want string }{
		{promoted: "true"},
		{promoted: "false", want: "not promoted: no better"},
		{promoted: "false", skipped: "no answers", want: "not promoted: no better; training skipped: no answers"},
		{reason: "stopped", promoted: "false", want: "stopped"},
	} {
		j := wire.JobView{Result: map[string]json.RawMessage{"promoted": []byte(test.promoted), "why": []byte(`"no better"`)}}
		if got := describeRun(test.reason, whyNotPromoted(j), test.skipped); got != test.want {
			t.Errorf("description = %q, want %q", got, test.want)
		}
	}
}
