package main

import (
	"testing"

	"cohort/coordinator/client"
)

// connect starts a cluster for the duration of the test, and returns its client.
func connect(t *testing.T) *client.Client {
	t.Helper()
	cluster, err := startCluster(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	api := cluster.Client("test")
	t.Cleanup(func() {
		api.Close()
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	return api
}

func mustTrain(t *testing.T, api *client.Client, w *world, students int) *version {
	t.Helper()
	trained, err := train(t.Context(), api, w, students)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(trained.network.Close)
	return trained
}
