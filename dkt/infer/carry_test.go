package infer_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dkt/infer"
)

// longLog returns n answers, of which some are on an unknown skill.
func longLog(n int) []int32 {
	log := make([]int32, n)
	for k := range log {
		log[k] = int32((k*k+3*k+1)%(2*skills+1)) - 1
	}
	return log
}

// advance adds answers to a state, and returns the results of infer.Step.Result.
func advance(t *testing.T, m *infer.Model, st *infer.State, from int, codes []int32) (*infer.State, []float32, []float64) {
	t.Helper()
	s, need, ok := m.Advance(st, uint64(from), codes)
	if !ok {
		t.Fatalf("the answers from %d were refused, and are needed from %d", from, need)
	}
	run(t, m, s.Runs...)
	after, p, before, err := s.Result()
	if err != nil {
		t.Fatal(err)
	}
	return after, p, before
}

func TestCarryingState_PredictsLikeOneLongWindow(t *testing.T) {
	log := longLog(1500)
	long, err := infer.New(weights(), len(log), "")
	if err != nil {
		t.Fatal(err)
	}
	_, wantP, wantBefore := advance(t, long, nil, 0, log)

	m := newModel(t).CarryingState()
	if d := cmp.Diff(wantP, whole(t, m, log)); d != "" {
		t.Errorf("whole sequence (-want +got):\n%s", d)
	}
	var st *infer.State
	from := 0
	for _, end := range []int{1, window, window + 1, 999, 1000, 1001, 1450, len(log)} {
		after, _, before := advance(t, m, st, from, log[from:end])
		if d := cmp.Diff(wantBefore[from:end], before); d != "" {
			t.Errorf("answers %d to %d (-want +got):\n%s", from, end, d)
		}
		st = after
		from = max(0, end-3) // the next request repeats some answers
	}
	if recalled, _ := st.Predicted(400); !cmp.Equal(wantBefore[400:], recalled) {
		t.Errorf("got the recalled predictions %v, want %v", recalled, wantBefore[400:])
	}
}

func TestCarryingState_DoesNotGrowWithTheHistory(t *testing.T) {
	m := newModel(t).CarryingState()
	st, _, _ := advance(t, m, nil, 0, longLog(6000))
	if got, limit := st.Bytes(), 16<<10; got > limit {
		t.Errorf("the state has %d bytes, want at most %d", got, limit)
	}
}

func TestCarryingState_NeedsTheWholeHistoryWithoutAFittingState(t *testing.T) {
	m := newModel(t).CarryingState()
	log := longLog(1200)
	st, _, _ := advance(t, m, nil, 0, log)
	for name, cached := range map[string]*infer.State{"no state": nil, "a later state": st} {
		if _, need, ok := m.Advance(cached, 2*window, log[2*window:]); ok || need != 0 {
			t.Errorf("%s: got ok %t and need %d, want false and 0", name, ok, need)
		}
	}
}
