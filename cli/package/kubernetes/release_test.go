//go:build kubernetes

package kubernetes_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// A release is a Helm release named cohort, in a namespace of its own.
type release struct {
	*shell
	namespace string
}

// newRelease returns a release without installing it. The namespace is deleted when the test ends.
func newRelease(t *testing.T, namespace string) *release {
	t.Helper()
	r := &release{shell: newShell(t), namespace: namespace}
	r.run("kubectl delete namespace %s --ignore-not-found", namespace) // waits if an earlier test is deleting it
	t.Cleanup(r.remove)
	return r
}

// installAndServe installs the chart with its default values and the public mask key, and deploys a small model on two workers.
func installAndServe(t *testing.T, namespace string) *release {
	t.Helper()
	r := newRelease(t, namespace)
	r.install("cli/package/helm --set coordinators.config.mask.key=public")
	r.logIn()
	r.deployModel()
	return r
}

func (r *release) install(chartAndFlags string) {
	r.t.Helper()
	start := time.Now()
	r.run("helm install cohort %s --namespace %s --create-namespace --wait --timeout 5m", chartAndFlags, r.namespace)
	r.t.Logf("helm install --wait: %s", secondsSince(start))
}

// upgrade changes values, and returns when the rollout is complete.
func (r *release) upgrade(flags string) {
	r.t.Helper()
	r.run("helm upgrade cohort cli/package/helm --namespace %s --reuse-values --wait --timeout 8m %s", r.namespace, flags)
}

func (r *release) kubectl(format string, args ...any) string {
	r.t.Helper()
	return r.run("kubectl --namespace %s %s", r.namespace, fmt.Sprintf(format, args...))
}

// address returns the Service's HOST:PORT.
func (r *release) address() string {
	return "cohort." + r.namespace + ".svc.cluster.local:7070"
}

// clusterIP returns the Service's IP address. A load uses it to avoid a DNS lookup for each request.
func (r *release) clusterIP() string {
	r.t.Helper()
	return r.kubectl("get service cohort --output jsonpath='{.spec.clusterIP}'")
}

// logIn points the shell's cohort commands at the Service.
func (r *release) logIn() {
	r.t.Helper()
	r.kubectl("get secret cohort-auth --output jsonpath='{.data.admin-token}' | base64 --decode > admin.token")
	r.run("chmod 600 admin.token; cohort login --token-file admin.token %s", r.address())
}

func (r *release) deployModel() {
	r.t.Helper()
	r.run("cp %s/pipeline.yaml .", testdata)
	r.deployCopiedPipeline()
}

// deployCopiedPipeline is deployModel for the file pipeline.yaml in the working directory.
func (r *release) deployCopiedPipeline() {
	r.t.Helper()
	start := time.Now()
	r.run("cohort data simulate events.csv --students 200 --skills 5 --answers 20")
	r.run("cohort job run pipeline.yaml")
	waitUntil(r.t, "the model is live on two replicas", func() error {
		if status := r.run("cohort deploy status tutor"); !strings.Contains(status, "live") || !strings.Contains(status, "2/2") {
			return errors.New(status)
		}
		return nil
	})
	r.t.Logf("trained on two workers and deployed: %s", secondsSince(start))
}

// trainOnTwoWorkers runs a training job on the events that deployModel simulated.
func (r *release) trainOnTwoWorkers() {
	r.t.Helper()
	r.run("cp %s/training.yaml .; cohort job run training.yaml", testdata)
}

// A pod has the fields of a Kubernetes pod that the tests read.
type pod struct {
	Metadata struct {
		Name, UID         string
		DeletionTimestamp string
	}
	Status struct {
		ContainerStatuses []struct {
			Ready        bool
			RestartCount int
		}
	}
}

func (p pod) ready() bool {
	containers := p.Status.ContainerStatuses
	return p.Metadata.DeletionTimestamp == "" && len(containers) > 0 && containers[0].Ready
}

func (r *release) pods() []pod {
	r.t.Helper()
	var list struct{ Items []pod }
	if err := json.Unmarshal([]byte(r.kubectl("get pods --selector app.kubernetes.io/name=cohort --output json")), &list); err != nil {
		r.t.Fatal(err)
	}
	return list.Items
}

// podUIDs maps each pod's name to its UID, which changes when the pod is replaced.
func (r *release) podUIDs() map[string]string {
	r.t.Helper()
	uids := map[string]string{}
	for _, p := range r.pods() {
		uids[p.Metadata.Name] = p.Metadata.UID
	}
	return uids
}

// waitForPods waits until there are exactly count pods and all are ready. A container that has crashed fails the test.
func (r *release) waitForPods(count int) {
	r.t.Helper()
	waitUntil(r.t, "all pods are ready", func() error {
		pods := r.pods()
		for _, p := range pods {
			for _, container := range p.Status.ContainerStatuses {
				if container.RestartCount > 0 {
					r.t.Fatalf("%s restarted %d times, want no restarts", p.Metadata.Name, container.RestartCount)
				}
			}
		}
		for _, p := range pods {
			if !p.ready() {
				return fmt.Errorf("%s is not ready", p.Metadata.Name)
			}
		}
		if len(pods) != count {
			return fmt.Errorf("got %d pods, want %d", len(pods), count)
		}
		return nil
	})
}

func (r *release) remove() {
	if r.t.Failed() {
		// This output is only a debugging aid, so errors are ignored.
		out, _ := r.try(strings.ReplaceAll(`set +e; exec 2>&1
			kubectl --namespace NS get pods --output wide
			kubectl --namespace NS get events --field-selector type=Warning | grep -v 'Startup probe' | tail -20
			timeout 20 cohort doctor`, "NS", r.namespace))
		r.t.Log(out)
	}
	// A namespace that still has pods takes half a minute longer to delete.
	if _, err := r.try(fmt.Sprintf(`kubectl --namespace %[1]s delete statefulsets,pods --all
		kubectl delete namespace %[1]s --ignore-not-found --wait=false`, r.namespace)); err != nil {
		r.t.Error(err)
	}
}
