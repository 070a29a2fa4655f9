package systemtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"cohort/dkt/simulate"
)

func TestJobRun_WaitsUntilModelServesAndRespectsRollback(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := write(t, "job.yaml", pipelineOf(fmt.Sprintf("data: {events: %q}", events), "register: {model: dkt, promote: true}", openGates, "deploy: {replicas: 1}"))
	// do runs a command, and then checks that the version with the given number receives all traffic.
	do := func(serves int, args ...string) outcome {
		t.Helper()
		o := cohort(t, "", nil, append(args, "--addr", url)...)
		o.expect(t, 0, "")
		if got := cohort(t, "", nil, "deploy", "list", "--addr", url).out; !strings.Contains(got, fmt.Sprint("100 % @", serves)) {
			t.Fatalf("after %v: %s, want all traffic at version %d", args, got, serves)
		}
		return o
	}
	do(1, "job", "run", job)
	do(2, "job", "run", job, "--set", "train.seed=7")
	do(1, "deploy", "rollback", "dkt", "--reason", "odd predictions")
	for version, auc := range []string{"train.seed=7", "gates.auc=0.011"} { // each different job file registers a new version
		o := do(1, "job", "run", job, "--set", "train.seed=7", "--set", auc, "-o", "json")
		if promoted, got, why := promotion(t, final(t, o)); promoted || got != version+2 || !strings.Contains(why, "odd predictions") {
			t.Errorf("promoted %v, version %d: %s", promoted, got, why)
		}
	}
	do(1, "apply", "-f", filepath.Dir(write(t, "serving.yaml", "deployment: {model: dkt, version: 2}\ndeploy: {replicas: 1}")))
	if got := cohort(t, "", nil, "deploy", "list", "--addr", url).out; !strings.Contains(got, "rolled back") {
		t.Errorf("apply has started the version again: %s", got)
	}
	do(2, "deploy", "start", "dkt@2")
	if promoted, _, why := promotion(t, final(t, do(2, "job", "run", job, "--set", "train.seed=7", "-o", "json"))); !promoted {
		t.Errorf("still kept out: %s", why)
	}
}
