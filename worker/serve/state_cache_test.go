package serve_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/worker/serve"
)

// cacheSize returns the number and the bytes of a replica's cached states.
func cacheSize(t *testing.T, r *serve.Replica) (students, used float64) {
	t.Helper()
	a, err := sendRequest(http.MethodGet, "http://"+r.Addr()+"/metrics", "", "")
	noError(t, err)
	for line := range strings.Lines(a.body) {
		_, _ = fmt.Sscanf(line, "cohort_replica_states %g", &students)
		_, _ = fmt.Sscanf(line, "cohort_replica_state_bytes %g", &used)
	}
	return students, used
}

// fillCache sends the answers of some students to a replica, and returns the bytes that it then caches.
func fillCache(t *testing.T, r *serve.Replica, students int) float64 {
	t.Helper()
	for n := range students {
		_, err := sendSteps(r, fmt.Sprint(n), randomLog(300, uint64(n)), 0)
		noError(t, err)
	}
	_, used := cacheSize(t, r)
	return used
}

func TestStateCache_SharesTheBudgetOfAWorker(t *testing.T) {
	const budget = 200_000
	c := storeModel(t, ofReKT).config(t)
	c.Server.ResizeCache(budget)
	idle := startReplica(t, c)
	busy := startReplica(t, c)
	c.States = budget
	reserved := startReplica(t, c)

	fillCache(t, idle, 3)
	fillCache(t, reserved, 3)
	if used := fillCache(t, busy, 60); used < budget*3/4 || used > budget {
		t.Errorf("the busy replica caches %g bytes, want nearly %d", used, budget)
	}
	if students, used := cacheSize(t, idle); students != 0 || used != 0 {
		t.Errorf("the idle replica caches %g students in %g bytes, want none", students, used)
	}
	if students, _ := cacheSize(t, reserved); students != 3 {
		t.Errorf("the replica with its own cache has %g students, want 3", students)
	}
}

func TestStateCache_IsFreedWhenAReplicaStops(t *testing.T) {
	c := storeModel(t, ofReKT).config(t)
	c.Server.ResizeCache(200_000)
	staying := startReplica(t, c)
	fillCache(t, staying, 1)
	for range 20 {
		r := startReplica(t, c)
		fillCache(t, r, 3)
		noError(t, r.Close())
	}
	if students, _ := cacheSize(t, staying); students != 1 {
		t.Errorf("the remaining replica caches %g students, want 1", students)
	}
}

func TestResizeCache_EvictsWithoutWaitingForARequest(t *testing.T) {
	c := storeModel(t, ofReKT).config(t)
	r := startReplica(t, c)
	full := fillCache(t, r, 10)
	if c.Server.ResizeCache(int64(full)) {
		t.Error("a size that fits all states reports an eviction")
	}
	hasEvicted := c.Server.ResizeCache(int64(full / 2))
	if _, used := cacheSize(t, r); !hasEvicted || used > full/2 || used < full/4 {
		t.Errorf("got %g bytes and the result %v, want nearly %g and true", used, hasEvicted, full/2)
	}
}

func TestStateCache_SkipsUncachedStudent(t *testing.T) {
	r := startReplica(t, storeModel(t, ofReKT).config(t))
	_, err := sendSteps(r, scoring.UncachedPrefix+"1", []wire.StepAttempt{{Skill: "7"}}, 0)
	noError(t, err)
	if students, _ := cacheSize(t, r); students != 0 {
		t.Errorf("the replica caches %g students, want none", students)
	}
}
