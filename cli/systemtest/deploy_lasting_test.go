package systemtest

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestDeployStart_SaysWhenFlagsApplyToLaterRuns(t *testing.T) {
	t.Parallel()
	const pipeline = "name: nightly\nkind: pipeline\nsource: {kind: attempts}\n"
	const deploys = "register: {model: rasch, promote: true}\ndeploy: {replicas: 1}"
	for name, c := range map[string]struct {
		release, flag string
		want          bool
	}{
		"a setting":     {deploys, "--replicas=3", true},
		"no setting":    {deploys, "--manual", false},
		"another model": {strings.Replace(deploys, "rasch", "other", 1), "--replicas=3", false},
		"no deployment": {"register: {model: rasch}", "--replicas=3", false},
	} {
		_, url := newFake(t, map[string][]any{
			deployment:                         {canaryOf(10)},
			"GET /v1/models/rasch/versions/2":  {versionTwo()},
			"POST /v1/deployments/rasch/start": {wire.Outcome{ID: "rasch", Index: 7}},
			"GET /v1/schedules":                {[]wire.ScheduleView{{Schedule: wire.Schedule{Name: "nightly", Spec: pipeline + c.release}}}},
		})
		o := cohort(t, "", nil, "deploy", "start", "rasch@2", "-d", c.flag, "--addr", url)
		o.expect(t, 0, "")
		got := strings.Contains(o.err, "later runs of schedule nightly")
		if got != c.want {
			t.Errorf("%s: stderr = %q, want a note: %t", name, o.err, c.want)
		}
	}
}
