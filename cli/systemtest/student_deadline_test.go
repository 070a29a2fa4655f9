//go:build linux

package systemtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
)

// startWithDeadline starts a cluster with an erasure deadline, and runs a scheduled pipeline that promotes dkt@1.
func startWithDeadline(t *testing.T, deadline time.Duration, moreKeys string) (*forgetting, *client.Client) {
	t.Helper()
	f := &forgetting{t: t}
	f.url = startClusterOf(t, node.Config{
		Workers: 1, ErasureDeadline: deadline, MaskKey: []byte(mask.DefaultKey), Retention: wire.Retention{Grace: time.Second},
	}).URL()
	_, secondDay, _ := strings.Cut(lessonLog(2), "\n")
	data := fmt.Sprintf("data: {events: %q, %s}", write(t, "export.csv", lessonLog(1)+secondDay), lessonColumns)
	job := pipelineOf(data, "register: {model: dkt, promote: true}", "gates: {auc: 0.1, accuracy: 0.1, improvement: 0}",
		"schedule: {cron: "+dailyAt(3)+"}", moreKeys)
	f.run("job", "run", write(t, "job.yaml", job), "-q")
	f.run("schedule", "trigger", "weekly", "-q")
	api := client.New([]string{f.url}, client.Options{})
	t.Cleanup(api.Close)
	return f, api
}

func (f *forgetting) checkPrints(want string, args ...string) {
	f.t.Helper()
	if got := f.run(args...).out; !strings.Contains(got, want) {
		f.t.Errorf("%v printed %q, want %q", args, got, want)
	}
}

func TestErasureDeadline_KeepsAVersionToRollBackTo(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	f, api := startWithDeadline(t, 21*24*time.Hour, "deploy: {replicas: 1}")
	shards := outputOf(final(t, f.run("job", "status", productionOf(t, f.url, "dkt").Job, "-o", "json")), "shard", "shards")
	before := readKnowledge(t, api)
	f.checkPrints("may serve until", "student", "forget", "pupil-21", "--wait")
	f.checkPrints("models due", "student", "forgotten")
	f.checkPrints("will be deleted by", "model", "show", "dkt@1")
	cohort(t, "", nil, "student", "certificate", "pupil-21", "--addr", f.url).expect(t, 5, "unless a run replaces it")

	f.run("schedule", "trigger", "weekly", "-q") // without new answers
	poll.Until(t, "the promotion", func() bool { return productionOf(t, f.url, "dkt").Version == 2 })
	f.run("deploy", "stop", "dkt@1")
	f.run("student", "forget", "pupil-22", "--wait")
	f.checkPrints("dkt@1 remains available", "student", "forgotten")
	checkBlobDeleted(t, api, shards) // the shards without the first student have the second

	f.run("deploy", "rollback", "dkt")
	poll.Until(t, "the rollback", func() bool { return productionOf(t, f.url, "dkt").Version == 1 })
	if d := cmp.Diff(before.P, readKnowledge(t, api).P); d != "" {
		t.Errorf("another student's knowledge state (-before +after):\n%s", d)
	}
	f.run("model", "verify", "dkt@1")
	f.run("operator", "verify")
	f.run("operator", "snapshot", "save", t.TempDir()+"/", "-q")
}

func TestErasureDeadline_RetrainsWhenItExpires(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	f, api := startWithDeadline(t, 10*time.Second, "")
	old := productionOf(t, f.url, "dkt")
	f.run("student", "forget", "pupil-21", "pupil-22", "pupil-23", "pupil-24")
	poll.UntilNoError(t, "the certificate", func() error {
		_, err := api.Erasure(t.Context(), "pupil-21")
		return err
	})
	f.checkPrints("dkt@2 is in production", "student", "certificate", "pupil-21")
	f.checkPrints("its weights were deleted", "model", "show", "dkt@1")
	f.run("student", "forget", "nobody", "--unseen", "--wait") // deletes unreferenced files without waiting for retention
	checkBlobDeleted(t, api, old.Weights)
	f.run("operator", "verify")
}

func readKnowledge(t *testing.T, api *client.Client) (view wire.StudentView) {
	t.Helper()
	poll.UntilNoError(t, "a prediction", func() (err error) {
		view, err = api.Student(t.Context(), "dkt", "pupil-9")
		return err
	})
	return view
}

func checkBlobDeleted(t *testing.T, api *client.Client, hash string) {
	t.Helper()
	_, err := lake.Read(t.Context(), api.Blobs(lake.ErrNotFound), hash)
	if !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("reading blob %s: got the error %v, want %v", hash, err, lake.ErrNotFound)
	}
}
