package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// deployTrial gives version 2 all traffic, with a threshold that every request exceeds.
func (o *fakeCluster) deployTrial(baseline, candidate *fake) {
	d := deployed(trafficRoutes(0, 100), []*fake{baseline}, []*fake{candidate})
	d.Trial = LatencyTrial{Candidate: 2, Baseline: 1, P99MS: 1e-6}
	o.deploy(d)
}

func (o *fakeCluster) repeatNow() { o.repeatSlowRequest(o.t.Context(), o.table.Load().models["m"]) }

// cachedStudents returns the keys of the steps that the replica has received, apart from those that it must not cache.
func (f *fake) cachedStudents() (keys []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key := range f.seen {
		if !strings.HasPrefix(key, scoring.UncachedPrefix) {
			keys = append(keys, key)
		}
	}
	return keys
}

func TestCompareWork_TriesAgainUntilBothShapesAreKnown(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deployTrial(newFake(t), newFake(t))
	o.attempt("ann", "1", "s1", true)
	missing := io.ErrUnexpectedEOF
	other := &Gateway{Config: Config{Logger: o.Logger}} // the fake cluster's gateway is running, so its configuration must not change
	other.WorkPerAnswer = func(_ context.Context, _ string, version int) (int64, error) { return int64(version), missing }

	other.compareWork(t.Context(), o.table.Load().models["m"])
	if got := o.Live("m")[2].RelativeWork; got != 0 {
		t.Errorf("relative work without manifests = %g, want 0", got)
	}

	missing = nil
	other.compareWork(t.Context(), o.table.Load().models["m"])
	if got := o.Live("m")[2].RelativeWork; got != 2 {
		t.Errorf("relative work = %g, want 2", got)
	}
}

func TestCompareWork_TreatsUnknownWorkAsEqual(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deployTrial(newFake(t), newFake(t))
	o.attempt("ann", "1", "s1", true)
	other := &Gateway{Config: Config{Logger: o.Logger}}
	other.WorkPerAnswer = func(_ context.Context, _ string, version int) (int64, error) { return int64(version-1) * 1000, nil }
	other.compareWork(t.Context(), o.table.Load().models["m"])
	if got := o.Live("m")[2].RelativeWork; got != 1 {
		t.Errorf("work relative to a script = %g, want 1", got)
	}
}

func TestRepetition_BypassesCachesAndStatistics(t *testing.T) {
	o := newFakeCluster(t, "")
	baseline := newFake(t)
	candidate := newFake(t)
	o.deployTrial(baseline, candidate)
	o.attempt("ann", "1", "s1", true)
	o.attempt("ann", "2", "s1", true)
	before := o.Live("m")
	o.repeatNow()

	after := o.Live("m")
	if after[2].LatencyComparison == nil {
		t.Fatal("got no latency comparison, want one")
	}
	if diff := cmp.Diff(before, after, cmpopts.IgnoreFields(wire.LiveStats{}, "Since", "LatencyComparison")); diff != "" {
		t.Errorf("live statistics (-before +after):\n%s", diff)
	}
	if got := baseline.cachedStudents(); len(got) != 0 {
		t.Errorf("the baseline may cache %q, want nothing", got)
	}
	if got := candidate.cachedStudents(); len(got) != 1 {
		t.Errorf("the candidate may cache %q, want only the served student", got)
	}
	if got := o.State.Read().AttemptLog().Last; got != 2 {
		t.Errorf("the log has %d attempts, want 2", got)
	}
}

func TestRepetition_HasNoFigureIfBaselineFails(t *testing.T) {
	for name, spoil := range map[string]func(*fake){
		"rejects the request": func(f *fake) { f.status.Store(http.StatusBadRequest) },
		"is unreachable":      (*fake).kill,
	} {
		t.Run(name, func(t *testing.T) {
			o := newFakeCluster(t, "")
			baseline := newFake(t)
			spoil(baseline)
			o.deployTrial(baseline, newFake(t))
			o.send("/invocations", `{}`)
			o.repeatNow()
			if got := o.Live("m")[2].LatencyComparison; got != nil {
				t.Errorf("comparison = %+v, want nil", got)
			}
		})
	}
}

func TestRepetition_ReportsCandidatesQueueTime(t *testing.T) {
	for path, body := range map[string]string{"/invocations": `{}`, "/v1/students/ann/attempts": attemptText("1", "s1", true)} {
		o := newFakeCluster(t, "")
		o.deployTrial(newFake(t), newFake(t))
		o.send(path, body)
		o.repeatNow()
		if got := o.Live("m")[2].LatencyComparison; got == nil || got.QueuedMS != 7 {
			t.Errorf("%s: comparison = %+v, want the fake replica's queue time of 7 ms", path, got)
		}
	}
}

func TestRepetition_RunsInBackground(t *testing.T) {
	t.Parallel()
	o := newFakeCluster(t, "")
	o.deployTrial(newFake(t), newFake(t))
	poll.Until(t, "a latency comparison", func() bool {
		o.send("/invocations", `{}`)
		return o.Live("m")[2].LatencyComparison != nil
	})
}

func TestLatencySample_RepeatsOnlyWhileCandidateIsSlow(t *testing.T) {
	repeat := func(context.Context, *replica) (sendRequest, error) { return nil, errNoReplica }
	for _, c := range []struct {
		name    string
		version int
		took    time.Duration
		age     time.Duration
		p99MS   float64
		want    bool
	}{
		{name: "slow candidate", version: 2, took: time.Second, p99MS: 300, want: true},
		{name: "request to the baseline", version: 1, took: time.Second, p99MS: 300},
		{name: "fast request", version: 2, took: time.Millisecond, p99MS: 300},
		{name: "rare slow request", version: 2, took: time.Second, p99MS: 250},
		{name: "earlier request", version: 2, took: time.Second, age: time.Minute, p99MS: 300},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &latencySample{LatencyTrial: LatencyTrial{Candidate: 2, Baseline: 1, P99MS: 250}}
			s.addPair(wire.LatencyPair{})
			s.keepIfSlow(c.version, c.took, repeat)
			repeats := s.nextRequest(time.Now().Add(c.age), c.p99MS) != nil
			if repeats != c.want {
				t.Errorf("repeats = %t, want %t", repeats, c.want)
			}
			keepsPairs := len(s.listPairs()) > 0
			if keepsPairs != c.want {
				t.Errorf("keeps earlier pairs = %t, want %t", keepsPairs, c.want)
			}
		})
	}
}

func TestLatencySample_BelongsToOneTrial(t *testing.T) {
	trial := LatencyTrial{Candidate: 2, Baseline: 1, P99MS: 250}
	old := newTable(nil, []Deployed{{Model: "m", Routes: trafficRoutes(0, 100), Trial: trial}})
	sample := old.models["m"].sample
	if got := old.reuseSample("m", trial); got != sample {
		t.Error("the same trial has a new sample, want the existing sample")
	}
	if got := old.reuseSample("m", LatencyTrial{Candidate: 3, Baseline: 1, P99MS: 250}); got == sample {
		t.Error("another trial has the earlier sample, want a new sample")
	}
	if got := old.reuseSample("m", LatencyTrial{Candidate: 2, Baseline: 1}); got != nil {
		t.Error("a trial without a threshold has a sample, want none")
	}
}

func TestChoosePair_PrefersSharedWorker(t *testing.T) {
	candidates := []*replica{{addr: "w1:1/new"}, {addr: "w2:1/new"}}
	for _, c := range []struct {
		name      string
		baselines []*replica
		want      []string
	}{
		{name: "shared worker", baselines: []*replica{{addr: "w3:1/old"}, {addr: "w2:1/old"}}, want: []string{"w2:1/new", "w2:1/old"}},
		{name: "separate workers", baselines: []*replica{{addr: "w3:1/old"}, {addr: "w4:1/old"}}, want: []string{"w1:1/new", "w3:1/old"}},
		{name: "no replica"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []string
			if candidate, baseline := choosePair(candidates, c.baselines); candidate != nil {
				got = []string{candidate.addr, baseline.addr}
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("replicas (-want +got):\n%s", diff)
			}
		})
	}
}

func TestLive_MergesLatencyPairsOfAllGateways(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deployTrial(newFake(t), newFake(t))
	window := wire.LiveWindow{Requests: 1, Latency: []int64{1}, Pairs: []wire.LatencyPair{{Version: 1, CandidateMS: 300, BaselineMS: 5}}}
	for _, id := range []string{"c2", "c3", "c4"} {
		o.reports.store(wire.GatewayReport{Gateway: id, Models: map[string]map[int]wire.LiveWindow{"m": {2: window}}})
	}
	want := &wire.LatencyComparison{Version: 1, Requests: 3, CandidateMS: 300, BaselineMS: 5, BaselineFaster: true}
	if diff := cmp.Diff(want, o.Live("m")[2].LatencyComparison); diff != "" {
		t.Errorf("comparison (-want +got):\n%s", diff)
	}
}

func TestLive_BlamesWorkOnlyIfOverAQuarterOfRequestsAreSlow(t *testing.T) {
	for slow, want := range map[int64]float64{8: 0, 25: 0, 26: 2, 100: 2} {
		o := newFakeCluster(t, "")
		d := deployed(trafficRoutes(0, 100), []*fake{newFake(t)}, []*fake{newFake(t)})
		d.Trial = LatencyTrial{Candidate: 2, Baseline: 1, P99MS: 250}
		o.deploy(d)
		other := &Gateway{Config: Config{Logger: o.Logger}}
		other.WorkPerAnswer = func(_ context.Context, _ string, version int) (int64, error) { return int64(version), nil }
		other.compareWork(t.Context(), o.table.Load().models["m"])

		for id, bucket := range map[string]int{"fast": 0, "slow": latencyBuckets - 1} {
			window := wire.LiveWindow{Requests: slow, Latency: make([]int64, latencyBuckets)}
			if id == "fast" {
				window.Requests = 100 - slow
			}
			window.Latency[bucket] = window.Requests
			o.reports.store(wire.GatewayReport{Gateway: id, Models: map[string]map[int]wire.LiveWindow{"m": {2: window}}})
		}
		if got := o.Live("m")[2].RelativeWork; got != want {
			t.Errorf("relative work with %d slow requests of 100 = %g, want %g", slow, got, want)
		}
	}
}
