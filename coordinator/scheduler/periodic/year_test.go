package periodic_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cron"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/periodic"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

func berlin(t rapid.TB) *time.Location {
	t.Helper()
	z, err := cron.Zone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func moment(t rapid.TB, text string) int64 {
	t.Helper()
	at, err := time.ParseInLocation("2006-01-02 15:04", text, berlin(t))
	if err != nil {
		t.Fatal(err)
	}
	return at.UnixMilli()
}

// jobFile returns a scheduled job file with a single no-op stage.
func jobFile(name string, s jobfile.ScheduleSpec) string {
	return fmt.Sprintf(`name: %s
kind: graph
schedule: {cron: %q, zone: %q, catchup: %q, overlap: %q, finish_by: %q}
stages: [{name: only, kind: noop}]
`, name, s.Cron, s.Zone, s.Catchup, s.Overlap, s.FinishBy)
}

func (c *cluster) put(name string, when jobfile.ScheduleSpec) {
	c.T.Helper()
	text := jobFile(name, when)
	spec, err := jobfile.ParseSpec("", []byte(text))
	if err != nil {
		c.T.Fatal(err)
	}
	s := wire.Schedule{Name: name, Kind: spec.Kind, Spec: text, When: spec.Schedule.Filled()}
	line, err := s.When.Line()
	if err != nil {
		c.T.Fatal(err)
	}
	s.Next = line.Next(c.Now)
	c.Must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: s})
}

func (c *cluster) schedule(name string) *wire.Schedule {
	c.T.Helper()
	s, ok := c.Store.Read().Schedule(nil, name)
	if !ok {
		c.T.Fatalf("no schedule %s", name)
	}
	return s
}

// simulation runs a cluster over a long time by jumping from one event to the next. At random,
// leaders fail while they propose a command.
type simulation struct {
	*cluster
	chance *rand.Rand
	takes  func(j *wire.Job) int64 // how long a run takes
	ends   map[string]int64        // end time of each running task
	script []event
	lost   int             // number of leaders that failed while proposing a command
	seen   map[string]bool // runs that have appeared in a schedule's history
	lines  map[string][]string
	open   map[string]bool // whether each job that has been seen is still running
}

// event is a scripted action at a given time. A nonzero down field simulates an outage: the cluster has no leader from
// e.at until e.down.
type event struct {
	at   int64
	down int64
	do   func()
}

func newSimulation(c *cluster, chance *rand.Rand, takes func(*wire.Job) int64) *simulation {
	return &simulation{
		cluster: c, chance: chance, takes: takes,
		ends: map[string]int64{}, seen: map[string]bool{}, lines: map[string][]string{}, open: map[string]bool{},
	}
}

func (l *simulation) logf(name, format string, args ...any) {
	l.lines[name] = append(l.lines[name], fmt.Sprintf(format, args...))
}

// lead executes the leader's decisions at l.now, and returns the next wake-up time.
func (l *simulation) lead() (next int64) {
	for {
		l.end()
		v := l.Store.Read()
		decisions, wake := periodic.Due(v, l.Now, "")
		next = wake
		if len(decisions) == 0 {
			decisions, _, _ = placement.Decide(v, l.Now, placement.Queue{})
		}
		if len(decisions) == 0 {
			return next
		}
		for _, d := range decisions {
			l.propose(d)
		}
		l.look()
	}
}

// propose commits a decision. At random, the leader fails just before or after the commit, and a new leader with a
// later clock makes the same decision again.
func (l *simulation) propose(d scheduler.Decision) {
	l.T.Helper()
	dies := l.chance != nil && d.Number >= wire.CmdPutSchedule && l.chance.IntN(4) == 0
	if dies && l.chance.IntN(2) == 0 {
		l.lost++
		l.Now += int64(l.chance.IntN(3000))
		return // the command never reached the log, so the next leader sees the same state
	}
	if out := l.Apply(d.Number, d.Body); out.Code != wire.OK {
		l.T.Fatalf("command %d, made from this state, was refused: %s", d.Number, out.Error)
	}
	if dies {
		l.lost++
		l.Now += int64(l.chance.IntN(3000))
		if out := l.Apply(d.Number, d.Body); out.Code != wire.CodeConflict {
			l.T.Fatalf("command %d was accepted twice: %+v", d.Number, out)
		}
	}
}

// end completes the tasks whose run time has elapsed.
func (l *simulation) end() {
	for _, k := range l.Running() {
		at, ok := l.ends[k.ID]
		if !ok {
			j, _ := l.Store.Read().Job(nil, k.Job)
			l.ends[k.ID] = l.Now + l.takes(j)
		} else if at <= l.Now {
			l.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token})
		}
	}
	l.look()
}

// look logs the changes to scheduled runs and their jobs.
func (l *simulation) look() {
	v := l.Store.Read()
	for _, s := range v.Schedules(nil) {
		z, err := cron.Zone(s.When.Zone)
		if err != nil {
			l.T.Fatal(err)
		}
		beside := besides(v, s)
		twice := map[int64]bool{}
		for _, f := range append(slices.Clone(s.Runs), s.Waiting...) {
			if twice[f.At] {
				l.T.Fatalf("%s has two fates for %s: %+v", s.Name, cron.Text(f.At, z), s)
			}
			twice[f.At] = true
		}
		for _, f := range s.Runs {
			key := fmt.Sprint(s.Name, " ", f.By, " ", f.At)
			if l.seen[key] {
				continue
			}
			l.seen[key] = true
			l.logf(s.Name, "%s  %-7s  %-7s  %s%s", cron.Text(f.At, z), f.By, f.State, cmp.Or(f.Reason, f.Job), beside)
			l.open[f.Job] = f.Job != ""
		}
		for _, b := range v.Backfills(nil, s.Name) {
			for _, id := range b.Active {
				if _, ok := l.open[id]; !ok {
					l.logf(s.Name, "%s  starts", id)
					l.open[id] = true
				}
			}
		}
	}
	for _, id := range slices.Sorted(mapKeys(l.open)) {
		if j, ok := v.Job(nil, id); ok && l.open[id] && j.Status.Final() {
			l.open[id] = false
			l.logf(j.Schedule, "%s", ending(j))
		}
	}
}

// ending describes how a run ended.
func ending(j *wire.Job) string {
	text := j.ID + "  " + string(j.Status)
	if j.Reason != "" {
		text += "  " + j.Reason
	}
	if j.Warning != "" {
		text += "  warning: " + j.Warning
	}
	return text
}

func mapKeys(m map[string]bool) func(func(string) bool) {
	return func(yield func(string) bool) {
		for k := range m {
			if !yield(k) {
				return
			}
		}
	}
}

// besides describes how many backfill runs are active. It returns "" if there are none.
func besides(v *state.View, s *wire.Schedule) string {
	n := 0
	for _, b := range v.Backfills(nil, s.Name) {
		for _, id := range b.Active {
			if j, ok := v.Job(nil, id); ok && !j.Status.Final() {
				n++
			}
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("  beside %d of a backfill", n)
}

// until runs the simulation up to the given time.
func (l *simulation) until(end int64) {
	slices.SortStableFunc(l.script, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for l.Now < end {
		for len(l.script) > 0 && l.script[0].at <= l.Now {
			e := l.script[0]
			l.script = l.script[1:]
			if e.do != nil {
				e.do()
			}
			if e.down > l.Now {
				l.Now = e.down
			}
		}
		next := end
		if wake := l.lead(); wake > 0 {
			next = min(next, wake)
		}
		for _, k := range l.Running() {
			next = min(next, l.ends[k.ID])
		}
		if len(l.script) > 0 {
			next = min(next, l.script[0].at)
		}
		l.Now = max(next, l.Now)
	}
}

// once checks that every scheduled time in [from, to) is recorded exactly once, and that no other times are recorded.
// The optional last arguments are the intervals in which the schedule was paused and nothing may be recorded.
func (l *simulation) once(name string, from, to int64, but ...[2]int64) {
	l.T.Helper()
	line, err := l.schedule(name).When.Line()
	if err != nil {
		l.T.Fatal(err)
	}
	fates := map[int64]int{}
	for key := range l.seen {
		if f := strings.Fields(key); f[0] == name && f[1] != wire.ByTrigger {
			at, err := strconv.ParseInt(f[2], 10, 64)
			if err != nil {
				l.T.Fatal(err)
			}
			fates[at]++
		}
	}
	for _, at := range line.Between(from, to, 1000) {
		want := 1
		for _, b := range but {
			if at >= b[0] && at < b[1] {
				want = 0
			}
		}
		if fates[at] != want {
			l.T.Errorf("%s: the firing for %s has %d fates, want %d", name, cron.Stamp(at), fates[at], want)
		}
		delete(fates, at)
	}
	for at := range fates {
		l.T.Errorf("%s: %s is no firing", name, cron.Stamp(at))
	}
}

func seeds(t *testing.T) []uint64 {
	t.Helper()
	s := seedtest.Seed(t)
	if os.Getenv("COHORT_SEEDS") == "" { // "make soak" sets it
		return []uint64{0, s} // with seed 0, no leader fails
	}
	return []uint64{0, s, s + 1, s + 2}
}

// The test simulates a year of weekly runs under each policy, with missed runs, overlaps, a pause, a manual trigger and
// a backfill. The runs are at 02:30, which daylight saving time skips in spring and repeats in autumn. Leader failures
// must not change the history.
func TestSchedule_YearOfWeeklyRunsMatchesGoldenHistory(t *testing.T) {
	for _, seed := range seeds(t) {
		t.Run(fmt.Sprintf("seed-%d", seed), func(t *testing.T) { yearOf(t, seed) })
	}
}

func yearOf(t *testing.T, seed uint64) {
	var chance *rand.Rand
	if seed != 0 {
		chance = rand.New(rand.NewPCG(seed, 7))
	}
	c := newCluster(t)
	c.Now = moment(t, "2026-01-01 00:00")
	c.Node("a", 20)
	long := map[string]int64{"2026-05-03 02:30": 10 * day, "2026-06-07 02:30": 24 * day}
	l := newSimulation(c, chance, func(j *wire.Job) int64 {
		if strings.Contains(j.ID, "-b") {
			return 5 * day
		}
		for text, span := range long {
			if j.At == moment(t, text) {
				return span
			}
		}
		return 2 * hour
	})
	names := []string{"none", "last", "all", "queue", "stop"}
	for _, name := range names {
		when := jobfile.ScheduleSpec{Cron: "30 2 * * 0", Zone: "Europe/Berlin", FinishBy: "12h", Catchup: "last", Overlap: "skip"}
		switch name {
		case "queue", "stop":
			when.Overlap = name
		default:
			when.Catchup = name
		}
		c.put(name, when)
	}
	each := func(do func(name string)) func() {
		return func() {
			for _, name := range names {
				do(name)
			}
		}
	}
	pause := [2]int64{moment(t, "2026-08-01 00:00"), moment(t, "2026-08-20 00:00")}
	l.script = []event{
		{at: moment(t, "2026-02-06 00:00"), down: moment(t, "2026-02-24 12:00")}, // misses three runs
		{at: moment(t, "2026-03-28 20:00"), down: moment(t, "2026-03-29 09:00")}, // misses the run at the start of daylight saving time
		{at: pause[0], do: each(func(name string) {
			c.Must(wire.CmdSetSchedule, wire.SetSchedule{Name: name, Paused: true})
		})},
		{at: pause[1], do: each(func(name string) {
			line, err := c.schedule(name).When.Line()
			if err != nil {
				t.Fatal(err)
			}
			c.Must(wire.CmdSetSchedule, wire.SetSchedule{Name: name, Next: line.Next(c.Now)})
		})},
		{at: moment(t, "2026-09-09 12:00"), do: each(func(name string) {
			s, trigger := c.schedule(name), wire.TriggerSchedule{Schedule: name, At: moment(t, "2026-09-09 12:00")}
			var err error
			firing := wire.Firing{At: trigger.At, By: wire.ByTrigger}
			if trigger.Job, trigger.Stages, err = periodic.RunOf(s, firing, expand.Run{Level: wire.FeatureLevel}); err != nil {
				t.Fatal(err)
			}
			c.Must(wire.CmdTriggerSchedule, trigger)
		})},
		{at: moment(t, "2026-09-30 12:00"), do: func() {
			s := c.schedule("last")
			from, to := moment(t, "2025-10-20 00:00"), moment(t, "2025-12-31 00:00")
			line, err := s.When.Line()
			if err != nil {
				t.Fatal(err)
			}
			times := line.Between(from, to, 100)
			c.Must(wire.CmdPutBackfill, wire.PutBackfill{Backfill: wire.Backfill{
				Schedule: s.Name, Kind: s.Kind, Priority: periodic.BackfillPriority(s.Priority), Spec: s.Spec,
				Cron: s.When.Cron, Zone: s.When.Zone, From: from, To: to, Parallel: 2, Total: len(times), Next: times[0],
			}})
		}},
	}
	end := moment(t, "2027-01-01 00:00")
	l.until(end)
	for _, name := range names {
		l.once(name, moment(t, "2026-01-01 00:00"), end, pause)
		schedulertest.Golden(t, "year-"+name+".txt", strings.Join(l.lines[name], "\n")+"\n")
	}
	b := c.Store.Read().Backfills(nil, "last")[0]
	if b.Status != wire.Done || b.Done != b.Total || b.Total != 10 {
		t.Errorf("the backfill: %+v", b)
	}
	if seed != 0 && l.lost < 50 {
		t.Errorf("only %d leaders were lost", l.lost)
	}
}
