package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dkt/simulate"
)

func TestDeployScale_NeverChangesTheServingVersion(t *testing.T) {
	t.Parallel()
	env := []string{"COHORT_ADDR=" + startCluster(t, 1).URL()}
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	job := pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), "register: {model: tutor}", "gates: {auc: 0, accuracy: 0, improvement: 0}")
	run := func(command string) outcome { return cohort(t, job, env, strings.Fields(command)...) }
	wantFirstVersion := func(replicas int, cacheMB int64) {
		t.Helper()
		var d wire.DeploymentView
		if err := json.Unmarshal([]byte(run("deploy status tutor -o json").out), &d); err != nil {
			t.Fatal(err)
		}
		if d.Share(1) != 100 || len(d.Versions) != 1 || d.Versions[0].Wanted != replicas || d.Spec.CacheMB != cacheMB || d.Spec.P99MS != 0 {
			t.Fatalf("got %+v, want only version 1, with %d replicas, %d MiB of cache and no latency check", d, replicas, cacheMB)
		}
	}

	run("job run -").expect(t, 0, "")
	run("deploy scale tutor --replicas 2").expect(t, 4, "tutor")
	run("deploy start tutor@1 --replicas 1 --p99 0s").expect(t, 0, "")
	run("job run - --set train.seed=9").expect(t, 0, "")
	run("model promote tutor@2 --stage staging").expect(t, 0, "")

	run("deploy scale tutor --replicas 2").expect(t, 0, "")
	wantFirstVersion(2, 0)
	run("deploy scale tutor --cache-mb 64").expect(t, 0, "cache size")
	wantFirstVersion(2, 64)

	run("deploy scale tutor").expect(t, 2, "--replicas")
	run("deploy scale tutor --replicas 0").expect(t, 2, "replicas")
	run("deploy scale tutor@2 --replicas 1").expect(t, 2, "without a version")
	run("deploy scale tutor --replicas 1 --check-index 1").expect(t, 5, "has changed")
	wantFirstVersion(2, 64)

	run("deploy start tutor --manual --detach").expect(t, 0, "tutor@2, the staging version")
	run("deploy scale tutor --replicas 1").expect(t, 5, "version 2 is being rolled out")
	run("deploy stop tutor").expect(t, 0, "")
	run("deploy scale tutor --replicas 1").expect(t, 5, "no version is serving")
}
