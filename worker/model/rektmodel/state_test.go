package rektmodel_test

import (
	"runtime"
	"slices"
	"testing"

	"cohort/worker/model"
)

func readHeap() (m runtime.MemStats) {
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return m
}

func TestState_BytesMatchTheHeap(t *testing.T) {
	n := open(t, newVersion())
	for _, c := range []struct{ answers, skills int }{{20, 4}, {1001, 4}, {1800, 20}, {1800, 200}} {
		answers := history(c.answers)
		for k := range answers {
			answers[k].Skill = int64(3 - k%c.skills)
		}
		step(t, n, nil, answers) // allocates the lane's scratch memory
		states := make([]model.State, 20+10_000/c.answers)
		before := readHeap().HeapAlloc
		for k := range states {
			states[k] = step(t, n, step(t, n, nil, answers[:c.answers-1]).State, answers).State
		}
		want := int(readHeap().HeapAlloc-before) / len(states)
		got := states[0].Bytes()
		t.Logf("%+v: %d bytes, and %d on the heap", c, got, want)
		if got < want*9/10 || got > want*11/10 {
			t.Errorf("%+v: got %d bytes, want about %d", c, got, want)
		}
		runtime.KeepAlive(answers)
	}
}

func TestStep_DoesNotCopyTheHistoryForEachAnswer(t *testing.T) {
	const more = 100
	n := open(t, newVersion())
	answers := history(900 + more)
	state := step(t, n, nil, answers[:900]).State
	before := readHeap().TotalAlloc
	for k := range more {
		state = step(t, n, state, answers[:901+k]).State
	}
	if got := int(readHeap().TotalAlloc-before) / more; got > state.Bytes()/2 {
		t.Errorf("got %d allocated bytes per answer, want far fewer than the state's %d", got, state.Bytes())
	}
}

func TestStep_KeepsBranchesOfAStateApart(t *testing.T) {
	t.Parallel()
	n := open(t, newVersion())
	const shared = 900
	branches := [][]model.Answer{history(shared + 2), history(shared + 2)}
	branches[1][shared].Item = "other"
	branches[1][shared].Right = !branches[0][shared].Right
	root := step(t, n, nil, branches[0][:shared]).State
	states := []model.State{step(t, n, root, branches[0]).State, step(t, n, root, branches[1]).State}
	for k, answers := range branches {
		want := step(t, n, nil, answers)
		got, err := n.Step(t.Context(), states[k], shared, answers[shared:], model.Questions{AllSkills: true})
		if err != nil || !slices.Equal(got.P, want.P) || !slices.Equal(got.Before, want.Before[shared:]) {
			t.Fatalf("branch %d: got %v, %v, %v; want %v, %v", k, got.P, got.Before, err, want.P, want.Before[shared:])
		}
		for skill, m := range want.Mastery {
			if *got.Mastery[skill] != *m {
				t.Errorf("branch %d: got %+v, want %+v", k, got.Mastery[skill], m)
			}
		}
	}
}
