package cores_test

import (
	"testing"
	"testing/synctest"
	"time"

	"cohort/worker/cores"
)

func wantThreads(t *testing.T, s *cores.Share, demand, want int) {
	t.Helper()
	if got := s.Threads(demand); got != want {
		t.Errorf("got %d threads for a demand of %d, want %d", got, demand, want)
	}
}

func TestThreads_FollowTheOtherTasks(t *testing.T) {
	t.Parallel()
	pool := cores.NewPool(16)
	training := pool.Reserve(1, 0)
	wantThreads(t, training, cores.All, 16)
	onGPU := pool.Reserve(2, 0)
	wantThreads(t, training, cores.All, 14)
	second := pool.Reserve(1, 0)
	wantThreads(t, second, cores.All, 7)
	wantThreads(t, training, cores.All, 7)
	wantThreads(t, second, 3, 3)
	wantThreads(t, training, cores.All, 11)
	second.Release()
	onGPU.Release()
	wantThreads(t, training, cores.All, 16)
	wantThreads(t, training, 8, 8)
	if got := training.Cores(); got != 8 {
		t.Errorf("got %d cores, want 8", got)
	}
}

func TestThreads_GoToTheHigherPriorityFirst(t *testing.T) {
	t.Parallel()
	pool := cores.NewPool(16)
	low := pool.Reserve(1, -50)
	wantThreads(t, low, cores.All, 16)
	high := pool.Reserve(1, 0)
	wantThreads(t, high, cores.All, 15)
	wantThreads(t, low, cores.All, 1)
	wantThreads(t, high, 12, 12)
	wantThreads(t, low, cores.All, 4)
}

func TestThreads_NeverTakeAReservation(t *testing.T) {
	t.Parallel()
	pool := cores.NewPool(2)
	large := pool.Reserve(4, -1)
	none := pool.Reserve(0, 0)
	wantThreads(t, none, cores.All, 1)
	wantThreads(t, large, cores.All, 4)
	wantThreads(t, large, 2, 2)
}

func TestThreads_LeaveCoresToBusyReplicas(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for total, want := range map[int]int{1: 1, 2: 1, 16: 14} {
			pool := cores.NewPool(total)
			training := pool.Reserve(1, 0)
			wantThreads(t, training, cores.All, total)
			pool.NoteRequest()
			<-time.After(9 * time.Second)
			wantThreads(t, training, cores.All, want)
			<-time.After(time.Second)
			wantThreads(t, training, cores.All, total)
		}
	})
}
