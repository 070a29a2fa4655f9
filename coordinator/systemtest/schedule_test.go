package systemtest

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cron"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// yearSimulation is a cluster whose coordinators run only around the scheduled runs. Nothing happens in between, and
// simulating a year of heartbeats would take an hour.
type yearSimulation struct {
	*simCluster
	api      *client.Client
	chance   *rand.Rand
	names    []string
	outcomes map[string]map[string]string // schedule → scheduled time → outcome
	faults   map[string]int
	undrawn  []int // see drawFault
}

// weekly returns the job file of a schedule that fires on Sundays at 02:30. The change to summer
// time skips that time, and the change back repeats it.
func weekly(name, catchup, overlap string) string {
	return fmt.Sprintf("name: %s\nkind: graph\nstages: [{name: one, kind: noop}, {name: two, kind: noop, after: [one]}]\n", name) + fmt.Sprintf("schedule: {cron: '30 2 * * 0', zone: Europe/Berlin, catchup: %s, overlap: %s, finish_by: 6h}\n", catchup, overlap)
}

// startAll starts all stopped coordinators and, if worker is true, a worker.
func (a *yearSimulation) startAll(worker bool) {
	a.t.Helper()
	for _, id := range a.ids {
		if a.coordinators[id] == nil {
			a.startCoordinator(id)
		}
	}
	a.leader()
	if worker {
		a.startWorker("w1")
	}
}

// stopAll stops the worker and all coordinators.
func (a *yearSimulation) stopAll() {
	a.t.Helper()
	for id, n := range a.workers {
		if err := n.Close(); err != nil {
			a.t.Error(err)
		}
		delete(a.workers, id)
	}
	for _, id := range a.ids {
		a.net.Heal(id)
		a.stopIfRunning(id)
	}
}

// stopIfRunning stops a coordinator if it is running.
func (a *yearSimulation) stopIfRunning(id string) {
	if n := a.coordinators[id]; n != nil {
		if err := n.Close(); err != nil {
			a.t.Error(err)
		}
		delete(a.coordinators, id)
		a.net.Host(id).CloseRaft()
	}
}

func (a *yearSimulation) sleepUntil(at time.Time) { sleep(time.Until(at)) }

// passFiring sleeps until about the time of a scheduled run. In half of the calls, it partitions or stops the leader at
// a random moment shortly before or after that time.
func (a *yearSimulation) passFiring(at time.Time) {
	a.t.Helper()
	moment := at.Add(time.Duration(a.chance.IntN(600)-200) * time.Millisecond)
	lost := a.leader()
	a.sleepUntil(moment)
	switch a.drawFault() {
	case 0:
		a.faults["cut-off"]++
		a.net.Isolate(lost)
		a.sleepUntil(at.Add(15 * time.Second))
		a.net.Heal(lost)
	case 1:
		a.faults["stopped"]++
		a.stopIfRunning(lost)
		a.sleepUntil(at.Add(10 * time.Second))
		a.startCoordinator(lost)
	}
}

// drawFault returns a number from 0 to 3. It draws without replacement, so that every seed has each kind of fault.
func (a *yearSimulation) drawFault() int {
	if len(a.undrawn) == 0 {
		a.undrawn = a.chance.Perm(16)
	}
	drawn := a.undrawn[0]
	a.undrawn = a.undrawn[1:]
	return drawn % 4
}

// awaitIdle waits until no run is due and, if there is a worker, all runs have finished.
func (a *yearSimulation) awaitIdle(worker bool) {
	a.t.Helper()
	a.await("the schedules to come to rest", 2*time.Minute, func() bool {
		all, err := a.api.Schedules(a.t.Context())
		if err != nil {
			return false
		}
		for _, s := range all {
			if !s.Paused && s.Next <= time.Now().UnixMilli() || worker && !atRest(s) {
				return false
			}
		}
		return true
	})
	a.recordOutcomes()
}

func atRest(s wire.ScheduleView) bool {
	for _, f := range s.History {
		if f.State == wire.FiringWaiting || f.Job != "" && !f.Status.Final() {
			return false
		}
	}
	for _, b := range s.Backfills {
		if !b.Status.Final() {
			return false
		}
	}
	return true
}

// recordOutcomes records the outcomes of all scheduled runs in the schedules' histories.
func (a *yearSimulation) recordOutcomes() {
	a.t.Helper()
	for _, name := range a.names {
		s, err := a.api.Schedule(a.t.Context(), name)
		if err != nil {
			a.t.Fatal(err)
		}
		zone, err := cron.Zone(s.When.Zone)
		if err != nil {
			a.t.Fatal(err)
		}
		seen := map[int64]bool{}
		for _, f := range s.History {
			if seen[f.At] {
				a.t.Errorf("%s has two fates for %s", name, cron.Stamp(f.At))
			}
			seen[f.At] = true
			outcome := strings.TrimRight(strings.Join([]string{f.By, string(f.State), cmp.Or(f.Reason, f.Job), string(f.Status), f.Problem, f.Warning}, " | "), " |")
			a.outcomes[name][cron.Text(f.At, zone)] = outcome
		}
		for _, b := range s.Backfills {
			a.outcomes[name][b.ID] = fmt.Sprintf("backfill | %s | %d of %d done, %d failed", b.Status, b.Done, b.Total, b.Failed)
		}
	}
}

func (a *yearSimulation) text() string {
	var b strings.Builder
	for _, name := range a.names {
		fmt.Fprintf(&b, "%s:\n", name)
		for _, at := range slices.Sorted(maps.Keys(a.outcomes[name])) {
			fmt.Fprintf(&b, "  %s | %s\n", at, a.outcomes[name][at])
		}
	}
	return b.String()
}

// This test simulates a year of weekly runs on three coordinators with real Raft. During that year, the clock changes
// twice, leaders fail while schedules fire, and the whole cluster is down for some scheduled runs. Runs wait for more
// than a week because there is no worker, and users pause, trigger and backfill schedules. The history must equal the
// golden file regardless of the random faults.
func TestSimulatedSchedules_RunWeeklyForAYearDespiteFailures(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("takes minutes with the race detector: make test-all runs it")
	}
	s := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		a := &yearSimulation{
			simCluster: newSimCluster(t, s), chance: rand.New(rand.NewPCG(s, 2)), names: []string{"last-skip", "all-queue", "none-stop"},
			outcomes: map[string]map[string]string{}, faults: map[string]int{},
		}
		defer a.close()
		a.stopAll() // restart with frequent snapshots, or each of the fifty restarts would replay the whole log
		a.cut = consensus.Snapshots{Every: 5 * time.Second, After: 200, Keep: 50}
		a.api = a.client("laptop")
		a.startAll(true)
		for _, name := range a.names {
			a.outcomes[name] = map[string]string{}
			catchup, overlap, _ := strings.Cut(name, "-")
			if _, err := a.api.PutSchedule(t.Context(), wire.ScheduleRequest{Spec: weekly(name, catchup, overlap)}); err != nil {
				t.Fatal(err)
			}
		}
		a.stopAll()
		a.runYear(firingsOf2000(t))
		a.startAll(false)
		a.awaitEqualStates()
		a.checkJobs()
		a.compareGolden("year.txt")
		t.Logf("faults: %v", a.faults)
		if a.faults["cut-off"] < 3 || a.faults["stopped"] < 3 {
			t.Errorf("too few leaders were lost: %v", a.faults)
		}
	})
}

// firingsOf2000 returns the scheduled times in 2000, the year in which a synctest bubble's clock starts.
func firingsOf2000(t *testing.T) []time.Time {
	t.Helper()
	zone, err := cron.Zone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	line, err := cron.Parse("30 2 * * 0", zone)
	if err != nil {
		t.Fatal(err)
	}
	var all []time.Time
	for _, ms := range line.Between(time.Now().UnixMilli(), time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), 100) {
		all = append(all, time.UnixMilli(ms))
	}
	return all
}

// runYear simulates the period around each scheduled time. Weeks are counted from 1.
func (a *yearSimulation) runYear(firings []time.Time) {
	a.t.Helper()
	for k, at := range firings {
		week := k + 1
		if week >= 6 && week <= 8 || week == 13 { // summer time begins in week 13
			continue // the cluster is down
		}
		if week == 9 || week == 14 {
			a.sleepUntil(at.Add(-48 * time.Hour)) // restart the cluster two days before the next scheduled run
			a.startAll(true)
			a.awaitIdle(true)
			a.stopAll()
		}
		a.sleepUntil(at.Add(-12 * time.Second))
		worker := week != 18 && (week < 23 || week > 25)
		a.startAll(worker)
		a.actAsUser(week)
		a.passFiring(at)
		a.sleepUntil(at.Add(time.Second))
		a.awaitIdle(worker)
		if week == 24 { // last week's run is late by now
			a.await("a warning", time.Minute, func() bool {
				j, _, err := a.api.Job(a.t.Context(), "last-skip-"+cron.Stamp(firings[k-1].UnixMilli()), 0, 0)
				return err == nil && j.Warning != ""
			})
		}
		a.stopAll()
	}
}

// actAsUser performs the users' actions for the given week.
func (a *yearSimulation) actAsUser(week int) {
	a.t.Helper()
	ctx := a.t.Context()
	for _, name := range a.names {
		var err error
		switch week {
		case 30:
			_, err = a.api.PauseSchedule(ctx, name, wire.CheckRequest{})
		case 33:
			_, err = a.api.ResumeSchedule(ctx, name, wire.CheckRequest{})
		case 36:
			_, err = a.api.TriggerSchedule(ctx, name)
			a.awaitIdle(true)
		case 40:
			if name == "last-skip" {
				_, err = a.api.Backfill(ctx, name, wire.BackfillRequest{From: "1999-10-25", To: "1999-12-31", Parallel: 2})
			}
		}
		if err != nil {
			a.t.Fatal(err)
		}
	}
}

// checkJobs checks that each started run has exactly one job, and that the only other jobs belong to the backfill.
func (a *yearSimulation) checkJobs() {
	a.t.Helper()
	started, backfilled := 0, 0
	for _, outcomes := range a.outcomes {
		for _, outcome := range outcomes {
			if strings.Contains(outcome, "| started |") {
				started++
			}
		}
	}
	jobs := a.coordinators["c1"].State().Read().Jobs(nil, 0)
	for _, j := range jobs {
		if strings.Contains(j.ID, "-b1-") {
			backfilled++
		}
	}
	if len(jobs) != started+backfilled || backfilled != 9 {
		a.t.Errorf("%d jobs, of which %d of the backfill, for %d firings", len(jobs), backfilled, started)
	}
}

// compareGolden compares the history with a golden file, which COHORT_UPDATE=1 rewrites. It omits the time of day of
// manual triggers, which is random.
func (a *yearSimulation) compareGolden(name string) {
	a.t.Helper()
	path := filepath.Join("testdata", name)
	lines := strings.Split(a.text(), "\n")
	for k, l := range lines {
		if strings.Contains(l, "| trigger |") {
			parts := strings.Split(l, " | ")
			lines[k] = strings.Join(slices.Concat([]string{parts[0][:len("  2000-09-03")]}, parts[1:3], parts[4:]), " | ")
		}
	}
	got := strings.Join(lines, "\n")
	if os.Getenv("COHORT_UPDATE") != "" {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			a.t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		a.t.Fatal(err)
	}
	if d := gocmp.Diff(strings.Split(string(want), "\n"), lines); d != "" {
		a.t.Errorf("%s (COHORT_UPDATE=1 rewrites it): %s", path, d)
	}
}
