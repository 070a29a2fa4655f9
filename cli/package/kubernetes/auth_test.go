//go:build kubernetes

package kubernetes_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestAuth_RejectsRequestsWithoutToken(t *testing.T) {
	runInParallel(t)
	r := newRelease(t, "auth")
	r.install("cli/package/helm")
	r.checkTokenRequired()
}

// checkTokenRequired sends requests without a token from a pod in the release's namespace and from a pod outside it.
func (r *release) checkTokenRequired() {
	r.t.Helper()
	routes := []struct{ method, path string }{
		{"GET", "/v1/jobs"},
		{"POST", "/v1/jobs"},
		{"GET", "/v1/students"},
		{"GET", "/v1/students/ada"},
		{"POST", "/v1/students/ada/attempts"},
		{"GET", "/v1/snapshot"},
		{"POST", "/invocations"},
	}
	var requests []string
	for _, route := range routes {
		requests = append(requests, fmt.Sprintf("'%s https://%s%s'", route.method, r.address(), route.path))
	}
	for _, namespace := range []string{r.namespace, "default"} {
		statuses := r.runProbe(namespace, requests)
		if len(statuses) != len(routes) {
			r.t.Fatalf("got %q from the probe, want %d status codes", statuses, len(routes))
		}
		var report []string
		for k, route := range routes {
			report = append(report, fmt.Sprintf("%s %s %s", route.method, route.path, statuses[k]))
			if statuses[k] != "401" {
				r.t.Errorf("from namespace %s, %s %s: got status %s, want 401", namespace, route.method, route.path, statuses[k])
			}
		}
		r.t.Logf("without a token, from a pod in namespace %s: %s", namespace, strings.Join(report, ", "))
	}
}

// runProbe sends requests from a new pod, and returns their status codes.
func (r *release) runProbe(namespace string, requests []string) []string {
	r.t.Helper()
	kubectl, name := "kubectl --namespace "+namespace, "probe-"+r.namespace
	r.run("%s run %s --image probe:latest --image-pull-policy Never --restart Never -- %s", kubectl, name, strings.Join(requests, " "))
	waitUntil(r.t, "the probe has exited", func() error {
		if phase := r.run("%s get pod %s --output jsonpath='{.status.phase}'", kubectl, name); phase != "Succeeded" && phase != "Failed" {
			return fmt.Errorf("the pod is %s", phase)
		}
		return nil
	})
	return strings.Split(r.run("%[1]s logs %[2]s; %[1]s delete pod %[2]s > /dev/null", kubectl, name), "\n")
}
