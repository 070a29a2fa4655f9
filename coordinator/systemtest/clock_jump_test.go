package systemtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

const clockJump = 365 * 24 * time.Hour

// withWrongClock runs a test on a cluster whose leader is c1. setClock sets the offset of c1's clock from the true
// time.
func withWrongClock(t *testing.T, size int, test func(t *testing.T, w *simCluster, setClock func(time.Duration)), change ...func(*coordinator.Config)) {
	t.Helper()
	withMachines(t, size, func(t *testing.T, w *simCluster, m machines) {
		sleep(time.Minute)
		test(t, w, func(d time.Duration) { m["c1"].clock.Store(int64(d)) })
	}, change...)
}

// sealedTimes seals the attempt log, and returns the time of each attempt by its ID.
func sealedTimes(w *simCluster) map[string]time.Time {
	w.t.Helper()
	segments, err := w.client("person").SealAttempts(w.t.Context(), 0)
	if err != nil {
		w.t.Fatal(err)
	}
	times := map[string]time.Time{}
	for _, s := range segments {
		err := attempts.ReadSegment(w.t.Context(), w.client("person").Blobs(), s, func(a wire.Attempt) error {
			times[a.ID] = time.UnixMicro(a.Time)
			return nil
		})
		if err != nil {
			w.t.Fatal(err)
		}
	}
	return times
}

func TestClockJump_AffectsOnlyStudentsWhoAnsweredDuringJump(t *testing.T) {
	t.Parallel()
	withWrongClock(t, 3, func(t *testing.T, w *simCluster, setClock func(time.Duration)) {
		api := w.client("person")
		setClock(clockJump)
		attemptsOf(t, api, "ann", "a1")
		sealedTimes(w)
		attemptsOf(t, api, "bob", "b1")
		setClock(0)
		attemptsOf(t, api, "cy", "c1")
		attemptsOf(t, api, "ann", "a2", "a3")
		attemptsOf(t, api, "bob", "b2")
		attemptsOf(t, api, "cy", "c2")
		times := sealedTimes(w)
		for _, id := range []string{"c1", "c2"} {
			if off := time.Since(times[id]).Abs(); off > time.Minute {
				t.Errorf("attempt %s of an unaffected student is off by %v", id, off)
			}
		}
		for _, pair := range [][2]string{{"a1", "a2"}, {"a2", "a3"}, {"b1", "b2"}, {"c1", "c2"}} {
			if !times[pair[0]].Before(times[pair[1]]) {
				t.Errorf("attempt %s at %v is not before %s at %v", pair[0], times[pair[0]], pair[1], times[pair[1]])
			}
		}

		for k, id := range []string{"b1", "b2"} {
			repaired := wire.Attempt{ID: id, Skill: "1", Correct: true, Time: time.Now().Add(time.Duration(k-2) * time.Second).UnixMicro()}
			if _, err := api.CorrectAttempt(t.Context(), "", "bob", repaired); err != nil {
				t.Fatal(err)
			}
		}
		attemptsOf(t, api, "bob", "b3")
		times = sealedTimes(w)
		for _, id := range []string{"b1", "b2", "b3"} {
			if off := time.Since(times[id]).Abs(); off > time.Minute {
				t.Errorf("attempt %s is off by %v after the repair", id, off)
			}
		}
		w.awaitEqualStates()
	})
}

func TestClockJump_SchedulesFireAgain(t *testing.T) {
	t.Parallel()
	withWrongClock(t, 3, func(t *testing.T, w *simCluster, setClock func(time.Duration)) {
		spec := "name: often\nkind: graph\nstages: [{name: one, kind: noop}]\nschedule: {cron: '*/2 * * * *'}\n"
		if _, err := w.client("person").PutSchedule(t.Context(), wire.ScheduleRequest{Spec: spec}); err != nil {
			t.Fatal(err)
		}
		schedule := func() *wire.Schedule { return w.coordinators["c1"].State().Read().Schedules(nil)[0] }
		next := schedule().Next
		setClock(-clockJump)
		sleep(time.Minute)
		if got := schedule().Next; got < next {
			t.Fatalf("a leader whose clock is behind has moved the next firing from %d back to %d", next, got)
		}
		setClock(24 * time.Hour)
		w.await("a firing by the wrong clock", time.Minute, func() bool { return time.Until(time.UnixMilli(schedule().Next)) > 24*time.Hour })
		setClock(0)
		corrected := time.Now()
		w.await("a firing by the correct clock", 5*time.Minute, func() bool {
			s := schedule()
			return slices.ContainsFunc(s.Runs[len(s.Runs)-1:], func(f wire.Firing) bool { return f.At > corrected.UnixMilli() && f.At <= time.Now().UnixMilli() })
		})
	})
}

func TestClockJump_DeletesNothing(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " coordinators"), func(t *testing.T) {
			t.Parallel()
			withWrongClock(t, size, func(t *testing.T, w *simCluster, setClock func(time.Duration)) {
				api := w.client("person")
				stoppedJob(t, api, "job")
				stoppedJob(t, api, "job")
				setClock(clockJump)
				if r, err := api.Clean(t.Context(), wire.CleanRequest{}); err != nil || len(r.Jobs) > 0 {
					t.Errorf("with a wrong clock, Clean deletes the jobs %v, error %v; want none", r.Jobs, err)
				}
				setClock(0)
				sleep(2 * time.Minute)
				if r, err := api.Clean(t.Context(), wire.CleanRequest{}); err != nil || len(r.Jobs) == 0 {
					t.Errorf("Clean deletes the jobs %v, error %v; want the expired ones", r.Jobs, err)
				}
			}, func(c *coordinator.Config) { c.Retention = wire.Retention{Jobs: time.Minute, Grace: time.Minute} })
		})
	}
}

func TestClockJump_KeepsJobThatRanWhileClockWasBehind(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	const period = 10 * time.Minute
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " coordinators"), func(t *testing.T) {
			t.Parallel()
			withWrongClock(t, size, func(t *testing.T, w *simCluster, setClock func(time.Duration)) {
				api := w.client("person")
				wantDeleted := func(when string, want int) {
					t.Helper()
					if r, err := api.Clean(t.Context(), wire.CleanRequest{}); err != nil || len(r.Jobs) != want {
						t.Fatalf("%s, Clean deletes the jobs %v, error %v; want %d jobs", when, r.Jobs, err, want)
					}
				}
				setClock(-clockJump)
				stoppedJob(t, api, "job")
				setClock(0)
				wantDeleted("right after the correction", 0)
				sleep(period / 2)
				wantDeleted("within the retention period", 0)
				sleep(period/2 + time.Second)
				wantDeleted("after the retention period", 1)
				w.awaitEqualStates()
			}, func(c *coordinator.Config) { c.Retention = wire.Retention{Jobs: period, Grace: time.Minute} })
		})
	}
}
