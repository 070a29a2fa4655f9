//go:build kubernetes

package kubernetes_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestInstall_WorksWithDefaultValues(t *testing.T) {
	if testing.Short() {
		runInParallel(t) // with -short, no other test uses manualNamespace
	}
	r, start := newRelease(t, manualNamespace), time.Now()
	r.followManual("Install", "Log in", "Train and deploy", "Predict")
	t.Logf("from helm install to the first prediction: %s", secondsSince(start))
	r.waitForPods(defaultPods)
}

func TestInstall_WorksWithProductionValues(t *testing.T) {
	skipIfShort(t)
	r := newRelease(t, manualNamespace)
	startS3(t, "backups")
	webhook, notifications := startWebhook(t)
	r.run("kubectl create namespace %s", r.namespace)
	r.run(`printf '%%s\n' MASK_KEY=$(openssl rand -base64 32) BACKUP_KEY=$(openssl rand -base64 32) SLACK_URL=%s \
		AWS_ENDPOINT_URL=http://%s AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s AWS_REGION=us-east-1 \
		AWS_EC2_METADATA_DISABLED=true > secret.env`, webhook, s3Address, s3AccessKey, s3SecretKey)
	r.kubectl("create secret generic cohort --from-env-file secret.env")

	r.install("cli/package/helm --values cli/package/helm/values-production.yaml")
	r.followManual("Log in", "Train and deploy", "Predict")
	r.waitForPods(3 + 4)
	r.logIn()

	r.checkTokenRequired()
	r.checkIngressBackend()
	r.checkBackup()
	r.checkAlert(notifications)
	t.Log("validated by the API server:", r.kubectl("get ingress cohort --output name"),
		r.kubectl("apply --dry-run=server --validate=strict --filename cli/package/helm/autoscaler.yaml"))
}

// checkIngressBackend sends plain requests, as an Ingress does after it has terminated TLS.
func (r *release) checkIngressBackend() {
	r.t.Helper()
	app := r.application()
	app.url = "http://" + r.address()
	if err := app.predict(); err != nil {
		r.t.Errorf("plain HTTP with a token: %v", err)
	}
	app.token = ""
	if err := app.predict(); !hasStatus(err, http.StatusUnauthorized) {
		r.t.Errorf("plain HTTP without a token: got %v, want status 401", err)
	}
}

func (r *release) checkBackup() {
	r.t.Helper()
	waitUntil(r.t, "the bucket has a backup", func() error {
		names, err := r.try(`set -a; source secret.env; echo "$BACKUP_KEY" > backup.key; chmod 600 backup.key
			cohort operator snapshot list --quiet --key-file backup.key s3://backups/cohort`)
		if err != nil {
			return err
		}
		if names == "" {
			return errors.New("the list of snapshots is empty")
		}
		r.t.Log("backups in the bucket:", names)
		return nil
	})
}

// checkAlert runs a pipeline whose data fails validation, and waits for the notification.
func (r *release) checkAlert(notifications <-chan string) {
	r.t.Helper()
	r.run("cohort data simulate events.csv --students 20; cp %s/rejected.yaml .", testdata)
	if _, err := r.try("cohort job run rejected.yaml"); err == nil {
		r.t.Fatal("the pipeline succeeded, want its data to be rejected")
	}
	for timeout := time.After(waitTimeout); ; {
		select {
		case body := <-notifications:
			if strings.Contains(body, "too-few-events") {
				r.t.Logf("alert received: %.150s", body)
				return
			}
		case <-timeout:
			r.t.Fatalf("no notification about the pipeline within %v", waitTimeout)
		}
	}
}
