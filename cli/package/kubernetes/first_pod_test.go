//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// An installation of the latest release is upgraded in place. Its first coordinator is then removed and loses its volume.
func TestFirstPod_RejoinsAfterUpgradeAndRemoval(t *testing.T) {
	skipIfShort(t)
	runInParallel(t)
	_, err := os.Stat(released)
	if err != nil {
		t.Skip("the released chart is not in the repository's history (a shallow clone?)")
	}
	r := newRelease(t, "first-pod")
	r.install(released + "/cli/package/helm --set image.tag=released --set coordinators.config.mask.key=public")
	r.logIn()
	r.deployModel()
	app := r.application()
	before := r.podUIDs()

	attempts := startAttempts(t, app, "first-pod")
	r.upgrade("--set image.tag=latest")
	r.waitForPods(defaultPods)
	attempts.continueFor(settleTime)
	attempts.checkNoneFailed(t, app)
	r.checkAllReplaced(before)

	r.removeFirstCoordinator()
	r.waitForPods(defaultPods)
	waitUntil(t, "three coordinators vote", func() error {
		text := r.run("cohort node coordinators -o json")
		if strings.Count(text, `"voter":true`) != 3 {
			return fmt.Errorf("got %s, want three voters", text)
		}
		return nil
	})
	attempts.checkNoneLost(t, app)
}

// removeFirstCoordinator removes the first coordinator from the cluster, and deletes its pod and its volume.
func (r *release) removeFirstCoordinator() {
	r.t.Helper()
	waitUntil(r.t, "the first coordinator is removed", func() error {
		_, err := r.try("cohort node remove cohort-coordinator-0 || { cohort operator leader transfer; false; }")
		return err
	})
	r.kubectl("delete persistentvolumeclaim data-cohort-coordinator-0 --wait=false")
	r.kubectl("delete pod cohort-coordinator-0")
}
