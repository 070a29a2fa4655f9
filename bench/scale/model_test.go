package scale

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// settings returns every combination of a worker count and a network.
func settings() (all []Setting) {
	for _, w := range Workers() {
		for _, n := range Networks() {
			all = append(all, Setting{w, n.Latency, n.Rate})
		}
	}
	return all
}

func TestFit_RecoversModelFromNoisyMeasurements(t *testing.T) {
	m := Model{Work: 0.08, Own: 0.002, Peer: 0.0004, Hops: 2, Bytes: 700_000}
	var exact, noisy []Point
	r := rand.New(rand.NewPCG(1, 2))
	for _, s := range settings() {
		step := m.Step(s)
		exact = append(exact, Point{s, step})
		noisy = append(noisy, Point{s, time.Duration(float64(step) * (0.95 + 0.1*r.Float64()))})
	}
	got, err := Fit(exact)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(m, got, cmpopts.EquateApprox(1e-3, 0)); diff != "" {
		t.Error(diff)
	}
	if got, err = Fit(noisy); err != nil {
		t.Fatal(err)
	}
	if mean, worst := got.Errors(noisy); mean > 0.05 || worst > 0.1 || mean == 0 {
		t.Errorf("errors of %v, at worst %v, for noise of 5 %%", mean, worst)
	}
	if told := Report(exact, m); !strings.Contains(told, "misses the points of 8 by 0 %") || !strings.Contains(told, "\n| 64 |") {
		t.Errorf("the report says\n%s", told)
	}
	if _, err := Fit(exact[:len(Networks())]); err == nil {
		t.Error("one number of workers tells everything")
	}
}

func TestModel_MoreWorkersComputeLessAndCommunicateMore(t *testing.T) {
	m := Model{Work: 1, Own: 0.1, Peer: 0.01, Hops: 2, Bytes: 1e6}
	for _, c := range []struct {
		s    Setting
		want time.Duration
	}{
		{Setting{Workers: 1, Latency: time.Second, Rate: 1e6}, 1100 * time.Millisecond},
		{Setting{Workers: 4}, 380 * time.Millisecond},
		{Setting{Workers: 2, Latency: time.Second, Rate: 1e6}, 3110 * time.Millisecond},
	} {
		if got := m.Step(c.s).Round(time.Microsecond); got != c.want {
			t.Errorf("%+v: %v, want %v", c.s, got, c.want)
		}
	}
}
