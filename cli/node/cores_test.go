package node_test

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/simulate"
)

// submitEndlessTraining submits a job whose steps can use eight threads.
func submitEndlessTraining(t *testing.T, api *client.Client, name string, priority int) string {
	t.Helper()
	config := simulate.DefaultConfig()
	config.Students = 100
	var log bytes.Buffer
	if _, err := simulate.WriteCSV(&log, config); err != nil {
		t.Fatal(err)
	}
	hash, err := lake.Write(t.Context(), api.Blobs(lake.ErrNotFound, lake.ErrCorrupt), log.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	job, err := api.Submit(t.Context(), fmt.Sprintf(`{name: %s, priority: %d, data: {events: "sha256:%s", events_name: log.csv},
  model: {kind: rekt}, train: {epochs: 10000, batch: 32}}`, name, priority, hash))
	if err != nil {
		t.Fatal(err)
	}
	return job.ID
}

// awaitCores polls until a job's training has the given number of cores.
func awaitCores(t *testing.T, api *client.Client, job string, want int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for got, index := 0, uint64(0); got != want; {
		view, next, err := api.Job(ctx, job, index, 100*time.Millisecond)
		if err != nil {
			t.Fatalf("job %s has %d cores, want %d: %v", job, got, want, err)
		}
		index = next
		for _, s := range view.Stages {
			if s.Name == "train" && len(s.TaskList) > 0 {
				got = s.TaskList[0].Granted.Cores
			}
		}
	}
}

func TestCluster_LendsTheCoresOfAllWorkersToATraining(t *testing.T) {
	t.Parallel()
	cluster := start(t, node.Config{Workers: 2, Cores: 2, DataDir: t.TempDir()})
	defer cluster.Close() //nolint:errcheck // other tests check Close
	api := cluster.Client("test")
	defer api.Close()

	first := submitEndlessTraining(t, api, "first", 0)
	awaitCores(t, api, first, 4)
	urgent := submitEndlessTraining(t, api, "urgent", 10)
	awaitCores(t, api, urgent, 3)
	awaitCores(t, api, first, 1)
	if _, err := api.Stop(t.Context(), urgent, wire.StopRequest{}); err != nil {
		t.Fatal(err)
	}
	awaitCores(t, api, first, 4)
}
