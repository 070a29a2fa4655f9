//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestMigration_KeepsEveryAttempt(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	r := newRelease(t, manualNamespace)
	r.installPrevious()
	steps := manualBlocks(t, "Migrate an installation without authentication")
	if len(steps) != 2 {
		t.Fatalf("the manual has %d blocks for the migration, want 2", len(steps))
	}

	anonymous := application{url: "http://" + r.clusterIP() + ":7070"}
	before := startAttempts(t, anonymous, "previous-chart")
	before.waitForSuccesses(t)
	r.checkUnchangedValuesFail()
	before.stop()

	start := time.Now()
	withoutToken := startAttempts(t, anonymous, "enabling-tls")
	r.run("%s", steps[0])
	r.waitForPods(defaultPods)
	t.Logf("new chart and image, then optional TLS: %s", secondsSince(start))
	r.followManual("Log in", "Predict")
	r.logIn()
	app := r.application()
	withoutToken.stop()

	start = time.Now()
	withToken := startAttempts(t, app, "requiring-tokens")
	r.run("%s", steps[1])
	r.waitForPods(defaultPods)
	withToken.waitForSuccesses(t)
	t.Logf("required tokens: %s", secondsSince(start))

	for _, attempts := range []attemptLoad{withToken, withoutToken, before} {
		attempts.checkNoneLost(t, app)
	}
	r.checkTokenRequired()
	if _, err := anonymous.call(http.MethodGet, "/v1/jobs", ""); err == nil {
		t.Error("a plain request without a token still succeeds")
	}
	r.trainOnTwoWorkers()
}

// installPrevious installs the chart of the last release that had no authentication, and deploys a model with that
// release's binary.
func (r *release) installPrevious() {
	r.t.Helper()
	if _, err := os.Stat(previous); err != nil {
		r.t.Skip("the previous chart is not in the repository's history (a shallow clone?)")
	}
	r.waitUntilNamesExpire()
	// That release's coordinators crash until their names resolve, so "helm install --wait" can fail.
	r.run("helm install cohort %s/cli/package/helm --namespace %s --create-namespace --set image.tag=previous", previous, r.namespace)
	r.kubectl("rollout status statefulset cohort-coordinator --timeout 5m")
	// Its workers advertise a usable address only if they start after the coordinators' names resolve.
	r.kubectl("delete pods cohort-worker-0 cohort-worker-1")

	old := *r.shell
	old.env = append(slices.Clone(old.env), "COHORT_ADDR=http://"+r.address(), "PATH="+previous+":"+os.Getenv("PATH"))
	r.run("sed /^course:/d %s/pipeline.yaml > pipeline.yaml", testdata) // that release has no courses
	(&release{shell: &old, namespace: r.namespace}).deployCopiedPipeline()
}

// waitUntilNamesExpire waits until the DNS cache has no coordinators of an earlier test in this namespace. A coordinator of the
// previous chart would advertise the cached address of its name for good.
func (r *release) waitUntilNamesExpire() {
	r.t.Helper()
	waitUntil(r.t, "the coordinators' names no longer resolve", func() error {
		for k := range 3 {
			name := fmt.Sprintf("cohort-coordinator-%d.cohort-coordinator.%s.svc.cluster.local", k, r.namespace)
			if addresses, err := net.DefaultResolver.LookupHost(r.t.Context(), name); err == nil {
				return fmt.Errorf("%s resolves to %v", name, addresses)
			}
		}
		return nil
	})
}

// checkUnchangedValuesFail checks that the new chart rejects an upgrade that does not choose an auth.mode.
func (r *release) checkUnchangedValuesFail() {
	r.t.Helper()
	const generations = "get statefulsets,configmaps --output jsonpath='{.items[*].metadata.generation} {.items[*].data}'"
	pods, objects := r.podUIDs(), r.kubectl(generations)
	for _, flags := range []string{"--reuse-values", "--set image.tag=previous"} {
		_, err := r.try("helm upgrade cohort cli/package/helm --namespace " + r.namespace + " " + flags)
		if err == nil || !strings.Contains(err.Error(), "auth.mode=disabled") {
			r.t.Fatalf("helm upgrade %s: got %v, want an error that names the first step", flags, err)
		}
		r.t.Logf("helm upgrade %s was rejected, and the error names the steps", flags)
	}
	if !maps.Equal(r.podUIDs(), pods) || r.kubectl(generations) != objects {
		r.t.Error("the rejected upgrades changed a pod, a StatefulSet or a ConfigMap")
	}
}
