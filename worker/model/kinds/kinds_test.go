package kinds_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
)

const meanJob = `name: third
kind: pipeline
data: {events: "sha256:%s", columns: {student: student, skill: skill, correct: correct, item: "", time: at}}
validate: {drift: false}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {kind: %s}
train: {workers: {min: 2, max: 2}, epochs: 1, batch: 8}
register: {model: third, promote: true}
gates: {auc: 0.7, improvement: 0}
deploy: {replicas: 1}
`

func TestRegister_NewModelKindWorksEndToEnd(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cluster, err := node.Start(ctx, node.Config{Workers: 2, Cores: 1, DataDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close() //nolint:errcheck // its directory is removed
	if err := cluster.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	api := cluster.Client("test")
	defer api.Close()

	// Four of five answers on the easy skill are correct, and one of five on the hard skill.
	events := bytes.NewBufferString("student,at,skill,correct\n")
	for student := range 200 {
		for k := range 10 {
			fmt.Fprintf(events, "s%d,%d,easy,%t\n", student, 2*k, (k+student)%5 != 0)
			fmt.Fprintf(events, "s%d,%d,hard,%t\n", student, 2*k+1, (k+student)%5 == 0)
		}
	}
	hash, _, err := api.Blobs().Put(ctx, events)
	if err != nil {
		t.Fatal(err)
	}
	submitted, err := api.Submit(ctx, fmt.Sprintf(meanJob, hash, meanName))
	if err != nil {
		t.Fatal(err)
	}
	var job wire.JobView
	for index := uint64(0); !job.Status.Final(); {
		if job, index, err = api.Job(ctx, submitted.ID, index, time.Second); err != nil {
			t.Fatal(err)
		}
	}
	if job.Status != wire.Done || sharedSteps.Load() == 0 {
		t.Fatalf("the job is %s after %d steps on two workers: %s", job.Status, sharedSteps.Load(), job.Reason)
	}
	registered, _, err := api.Model(ctx, "third", 0, 0)
	if err != nil || registered.Production != 1 || math.Abs(registered.List[0].AUC-0.8) > 0.02 {
		t.Errorf("got %+v, %v; want version 1 in production with an AUC of 0.8", registered, err)
	}

	answer := strings.NewReader(`{"id": "a1", "skill": "easy", "correct": true}`)
	response, err := http.Post(cluster.URL()+"/v1/students/ann/attempts?model=third", "application/json", answer)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	var served struct{ P map[string]float64 }
	err = json.NewDecoder(response.Body).Decode(&served)
	if err != nil || math.Abs(served.P["easy"]-0.8) > 0.02 || math.Abs(served.P["hard"]-0.2) > 0.02 {
		t.Errorf("got status %d with %v, %v; want 0.8 for easy and 0.2 for hard", response.StatusCode, served.P, err)
	}
}

func TestFind_KnowsEveryKindOfJobFiles(t *testing.T) {
	t.Parallel()
	for _, name := range jobfile.ModelKinds() {
		d := jobfile.ModelSpec{Kind: name}.Describe()
		kind, ok := kinds.Find(d.Name)
		if _, replays := kind.(model.Replayer); !ok || d.Mastery && !replays {
			t.Errorf("model.kind %s is not registered, or reports mastery without being a model.Replayer", name)
		}
	}
}
