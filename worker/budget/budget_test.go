package budget_test

import (
	"testing"

	"cohort/worker/budget"
)

const mib = 1 << 20

func TestCacheBytes_HoldsTwoVersionsOfACourseDuringTraining(t *testing.T) {
	t.Parallel()
	b := budget.New(2048 * mib)
	for range 4 {
		b.ReserveReplica(0)
	}
	b.ReserveTask(300 * mib)
	const want = 2 * 3000 * 120_000
	if got := b.CacheBytes(); got < want {
		t.Errorf("got %d bytes, want at least %d", got, want)
	}
}

func TestBudget_StaysWithinTheLimit(t *testing.T) {
	t.Parallel()
	const threadBytes, granted = 20 * mib, 100 * mib
	for _, limit := range []int64{384 * mib, 512 * mib, 2048 * mib, 32768 * mib} {
		b := budget.New(limit)
		for tasks := int64(1); tasks*granted < limit*3/4; tasks++ {
			b.ReserveTask(granted)
			scratch := int64(b.MaxThreads(threadBytes)-1) * threadBytes
			if used := b.CacheBytes() + tasks*(granted+scratch); used > limit*9/10 {
				t.Errorf("%d tasks use %d of %d MiB, want at most 90%%", tasks, used/mib, limit/mib)
			}
		}
	}
}

func TestBudget_ShrinksToItsMinimumAndRecovers(t *testing.T) {
	t.Parallel()
	b := budget.New(512 * mib)
	expect := func(cacheMB int64, threads int) {
		t.Helper()
		if got := b.CacheBytes() / mib; got != cacheMB {
			t.Errorf("got a cache of %d MiB, want %d", got, cacheMB)
		}
		if got := b.MaxThreads(20 * mib); got != threads {
			t.Errorf("got %d threads, want %d", got, threads)
		}
	}
	expect(206, 7)
	release := b.ReserveTask(512 * mib)
	expect(16, 1)
	release()
	expect(206, 7)
}
