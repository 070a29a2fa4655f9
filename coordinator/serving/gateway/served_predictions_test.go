package gateway

import (
	"net/http"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/serving/attempts"
)

func TestPredictedBefore_ReusesServedPredictions(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l, r := newLearner(t), newRealReplica(t, shape, current)
			l.use(r)
			// check compares the predictions from the given Seq onwards with those that a replica computes.
			check := func(what string, first int, wantAsked bool) {
				t.Helper()
				history := must(l.Attempts.HistoryThrough(t.Context(), l.scopeOf(t.Context(), "m", 1), "ann", uint64(l.given)))
				var seqs []uint64
				for seq := first; seq <= l.given; seq++ {
					seqs = append(seqs, uint64(seq))
				}
				r.takeCounts()
				got := must(l.PredictedBefore(t.Context(), "m", 1, history, seqs))
				if asked := r.takeCounts()[0] > 0; asked != wantAsked {
					t.Errorf("%s: asked a replica: got %t, want %t", what, asked, wantAsked)
				}
				served := l.served
				l.served = newServedPredictions()
				want := must(l.PredictedBefore(t.Context(), "m", 1, history, seqs))
				l.served = served
				if diff := cmp.Diff(want, got); diff != "" || !slices.ContainsFunc(got, func(p attempts.Prediction) bool { return p.P > 0 }) {
					t.Errorf("%s: got %v (-want +got):\n%s", what, got, diff)
				}
			}
			for _, n := range []int{1, 1, 3, 1, 1, 1, 120, 1, 1, 1, 1, 1, 1, 1, 1} {
				l.give(n)
			}
			check("in order", 1, false)
			l.want200(http.MethodPost, "/attempts", l.drawAttempts(1, 1))
			check("before a late answer", l.given-5, true)
			l.give(10)
			check("after a late answer", l.given-10, false)
		})
	}
}

func TestServedPredictions_AreNotReusedForAnotherVersion(t *testing.T) {
	l := newLearner(t)
	l.use(newRealReplica(t, realShapes()["rekt"], current))
	l.give(2)
	seen := must(l.timelineOf(t.Context(), "m", 1, must(l.historyOf(t.Context(), "m", "ann"))))
	if own, other := l.served.find("m", 1, seen, []uint64{2}), l.served.find("m", 2, seen, []uint64{2}); own == nil || other != nil {
		t.Errorf("got %v for the serving version and %v for another, want only the former", own, other)
	}
}
