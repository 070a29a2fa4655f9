package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	bolt "go.etcd.io/bbolt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

func TestLatencyBucket_UpperBoundIsSlightlyAboveLatency(t *testing.T) {
	at := -1
	for us := int64(0); us < 100_000_000; us += 1 + us/50 {
		k := latencyBucket(time.Duration(us) * time.Microsecond)
		if k < at || bucketEnd(k) <= us || us >= 8 && float64(bucketEnd(k)) > float64(us)*1.13+1 {
			t.Fatalf("%d µs is in bucket %d, that ends at %d", us, k, bucketEnd(k))
		}
		at = k
	}
	if k := latencyBucket(time.Hour); k != latencyBuckets-1 {
		t.Errorf("an hour is in bucket %d", k)
	}
}

func TestLiveStats_CoverOnlyRecentRequestsAndAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gateway{Config: Config{State: state.New()}, meters: meters{byVersion: map[version]*meter{}}, reports: reports{byGateway: map[string]report{}}}
		g.table.Store(&table{})
		for k := range 200 {
			took := time.Millisecond
			if k >= 195 {
				took = 100 * time.Millisecond
			}
			g.meters.get("m", 2).addRequest(time.Now(), took, k%50 == 0)
		}
		for k := range 4 {
			g.meters.get("m", 2).addAnswer(0.75, k < 2)
		}
		s := g.Live("m")[2]
		if s.AUC == nil || *s.AUC != 0.5 {
			t.Errorf("AUC %v of equal predictions, want 0.5", s.AUC)
		}
		if s.Version != 2 || s.Requests != 200 || s.Errors != 4 || s.P99MS < 100 || s.P99MS > 113 || s.Answers != 4 || s.Right != 2 || s.Calibration() != 0.25 {
			t.Errorf("%+v", s)
		}
		g.meters.get("other", 1).addRequest(time.Now(), time.Millisecond, false)
		if all := g.meters.windows(time.Now(), "m"); len(all) != 1 || len(all["m"]) != 1 {
			t.Errorf("of one model: %+v", all)
		}
		// Another gateway's report is included until it expires.
		w := wire.LiveWindow{Since: 1, Requests: 800, Latency: make([]int64, latencyBuckets), Answers: 2, Right: 2, ByProbability: &wire.AnswerCounts{}}
		w.ByProbability.Right[99] = 2
		w.Latency[latencyBucket(time.Millisecond)] = 800
		g.reports.store(wire.GatewayReport{Gateway: "c2", Models: map[string]map[int]wire.LiveWindow{"m": {2: w}}})
		if s := g.Live("m")[2]; s.Requests != 1000 || s.Errors != 4 || s.P99MS > 2 || s.Since != 1 || s.AUC == nil || *s.AUC != 0.75 {
			t.Errorf("with another's: %+v", s)
		}
		<-time.After(windowSeconds * time.Second)
		if s := g.Live("m")[2]; s.Requests != 0 || s.Answers != 4 {
			t.Errorf("ten seconds later: %+v", s)
		}
		<-time.After(answerAge)
		if all := g.Live("m"); len(all) != 0 || len(g.meters.byVersion) != 1 {
			t.Errorf("much later: %+v", all)
		}
		g.Serving = func() (context.Context, bool) { return t.Context(), true }
		g.LeaderURL = func() string { return "" }
		g.sendReport(t.Context())
		if len(g.meters.byVersion) != 0 {
			t.Error("the leader forgets nothing")
		}
	})
}

func TestLiveStats_CountForwardedRequestsAndPredictions(t *testing.T) {
	o := newFakeCluster(t, "")
	good, bad := newFake(t), newFake(t)
	bad.status.Store(http.StatusInternalServerError)
	o.deploy(deployed(trafficRoutes(50, 50), []*fake{good}, []*fake{bad}))
	for range 40 {
		o.send("/invocations", ``)
	}
	live := o.Live("m")
	if live[1].Errors != 0 || live[2].Errors != live[2].Requests || live[1].Requests+live[2].Requests != 40 || live[2].Errors == 0 {
		t.Errorf("%+v", live)
	}
	o.deploy(deployed(trafficRoutes(100), []*fake{good}))
	want, p := 0.0, 0.0
	for k, right := range []bool{true, false, true, true} {
		if k > 0 {
			want += p
		}
		_, r := o.attempt("ann", string(rune('a'+k)), "s1", right)
		p = r.P["s1"]
		o.attempt("ann", string(rune('a'+k)), "s1", right) // a retry is not counted again
	}
	// Only three of the four answers count, because the fake model makes no prediction for the first.
	if s := o.Live("m")[1]; s.Answers != 3 || s.Right != 2 || math.Abs(s.Predicted-want) > 1e-12 {
		t.Errorf("%+v, want predictions of %v", s, want)
	}
	var status wire.GatewayStatus
	_, text, _ := o.get("/v1/gateway/status")
	if err := json.Unmarshal([]byte(text), &status); err != nil || len(status.Models) != 1 || len(status.Models[0].Replicas) != 1 || len(status.Models[0].Live) != 2 {
		t.Errorf("%s, %v", text, err)
	}
	if code, text, _ := o.send("/v1/gateway/stats", `{}`); code != http.StatusBadRequest {
		t.Errorf("a bare report: %d %s", code, text)
	}
}

// If all replicas of a version fail, the errors count for that version, even though another version responds.
func TestLiveStats_CountErrorsForFailedVersionAfterFailover(t *testing.T) {
	o := newFakeCluster(t, "")
	good, dead := newFake(t), newFake(t)
	o.deploy(deployed(trafficRoutes(50, 50), []*fake{good}, []*fake{dead}))
	dead.kill()
	poll.Until(t, "a fault of version 2", func() bool {
		if status, text, _ := o.send("/invocations", ``); status != http.StatusOK {
			t.Fatalf("%d %s", status, text)
		}
		return o.Live("m")[2].Errors > 0
	})
	if s := o.Live("m")[1]; s.Errors != 0 || s.Requests == 0 {
		t.Errorf("%+v", s)
	}
}

// removeFullChunks deletes all but the newest attempts from an index file.
func removeFullChunks(t *testing.T, path string) {
	t.Helper()
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		deleteErr := tx.DeleteBucket([]byte("chunks"))
		_, createErr := tx.CreateBucket([]byte("chunks"))
		return errors.Join(deleteErr, createErr)
	})
	if err = errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// If the gateway cannot read its index, the response reports the error, and no replica is penalized.
func TestGateway_DoesNotPenalizeReplicaForIndexError(t *testing.T) {
	dir := t.TempDir()
	o := newFakeCluster(t, dir)
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t), newFake(t)}))
	for k := range 33 { // the index has a full chunk, and one attempt in the newest chunk
		o.attempt("ann", strconv.Itoa(k), "s1", true)
	}
	if err := errors.Join(o.Attempts.Seal(t.Context()), o.Attempts.Close()); err != nil {
		t.Fatal(err)
	}
	removeFullChunks(t, filepath.Join(dir, "attempts-5.db"))
	o.open(o.State, o.Attempts.Blobs, dir)
	before := o.Live("m")[1].Requests
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t), newFake(t)})) // new replicas have no cached state
	status, r := o.attempt("ann", "32", "s1", true)                         // the newest chunk suffices to recognize this retry
	if s := o.Live("m")[1]; status != http.StatusAccepted || !strings.Contains(r.Why, "the attempt index is missing some") || s.Errors != 0 || s.Requests != before {
		t.Errorf("%d %q, %+v", status, r.Why, s)
	}
	for _, one := range o.table.Load().models["m"].pools[1] {
		if one.penalizedUntil.Load() != 0 {
			t.Errorf("replica %s is shunned", one.addr)
		}
	}
}

func TestMeter_SteadyTrafficHasASteadyRate(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	m := &meter{created: now}
	for k := range 300 {
		m.addRequest(now, time.Millisecond, false)
		now = now.Add(100 * time.Millisecond)
		got := liveStatistics(1, []wire.LiveWindow{m.window(now)}).Rate
		if k >= 10 && math.Abs(got-10) > 0.01 {
			t.Fatalf("rate after %d requests = %.2f, want 10", k+1, got)
		}
	}
}

func TestLiveStatistics_AddsTheRatesOfGateways(t *testing.T) {
	windows := []wire.LiveWindow{
		{Requests: 8, Rate: 4}, // started two seconds ago
		{Requests: 30},         // runs an older release
	}
	if got := liveStatistics(1, windows).Rate; got != 7 {
		t.Errorf("rate = %v, want 7", got)
	}
}
