package quality_test

import (
	"cmp"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/quality"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// readReal reads a file of real answers.
func readReal(t *testing.T, name string, c settings.Columns) ([]history, quality.Input) {
	t.Helper()
	f, err := os.Open(logtest.RealLog(t, name))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }() // read only
	var all []dataplane.Event
	stats, err := tabletest.ReadEvents(t.Context(), f, tabletest.Options{File: name, Mask: mask.New([]byte("key")), Columns: c},
		func(e dataplane.Event) error { all = append(all, e); return nil })
	if err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(all, func(a, b dataplane.Event) int {
		return cmp.Or(strings.Compare(a.Student, b.Student), cmp.Compare(a.Time, b.Time))
	})
	var students []history
	for k, e := range all {
		if k == 0 || e.Student != all[k-1].Student {
			students = append(students, nil)
		}
		students[len(students)-1] = append(students[len(students)-1], e)
	}
	in := quality.Input{Name: name, Columns: c, Spec: settings.DefaultValidate(), Counts: quality.Counts{Rows: stats.Rows, Kept: stats.Kept}}
	for _, d := range stats.Dropped {
		in.Counts.Dropped = append(in.Counts.Dropped, quality.Drop{Reason: d.Reason, Rows: d.Rows})
	}
	return students, in
}

func assist(t *testing.T) ([]history, quality.Input) {
	return readReal(t, "assist2009_events.csv.gz", settings.Columns{
		Student: "user_id", Item: "problem_id", Skill: "skill_id", Correct: settings.Correct{Column: "correct"}, Time: "order_id", ID: "order_id",
	})
}

func mofacts(t *testing.T) ([]history, quality.Input) {
	return readReal(t, "mofacts_stats_events.csv.gz", settings.Columns{
		Student: "Anon.Student.Id", Item: "Problem.Name", Skill: "KC..Default.", Time: "CF..Response.Time.", TimeUnit: "ms",
		Correct: settings.Correct{Column: "Outcome", Right: "CORRECT", Wrong: "INCORRECT", Drop: []string{"STUDY"}},
	})
}

func text(t *testing.T, r *quality.Report) string {
	t.Helper()
	var b strings.Builder
	if err := r.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestCheck_PassesRealData(t *testing.T) {
	now := time.Date(2016, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, load := range map[string]func(*testing.T) ([]history, quality.Input){"assist2009": assist, "mofacts": mofacts} {
		t.Run(name, func(t *testing.T) {
			all, in := load(t)
			in.At = now.UnixMilli()
			r, p := check(t, in, all)
			t.Log("\n" + text(t, r))
			if r.Clock.Is != (name == "mofacts") {
				t.Error(r.Clock)
			}
			if !r.OK || r.QuarantinedEvents() != 0 {
				t.Errorf("%+v: %s", r.Quarantined, r.Failure)
			}
			data, err := p.Encode()
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("a profile of %d bytes", len(data))
		})
	}
}

// At most 1 in 100 comparisons of two random groups of real students raises an alarm.
func TestDrift_FalseAlarmRateOnRealDataIsAtMostOnePercent(t *testing.T) {
	if testing.Short() {
		t.Skip("a few draws say nothing of one in a hundred: make test-all has more")
	}
	for name, c := range map[string]struct {
		load     func(*testing.T) ([]history, quality.Input)
		students int // in each group
		draws    int
	}{
		"assist2009-all":      {load: assist, students: 2075, draws: 10},
		"assist2009-hundreds": {load: assist, students: 150, draws: 100},
		"mofacts":             {load: mofacts, students: 60, draws: 200},
	} {
		t.Run(name, func(t *testing.T) {
			all, in := c.load(t)
			in.At = time.Date(2016, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
			n, draws := 0, drawn(c.draws)
			for seed := range uint64(draws) {
				order := rand.New(rand.NewPCG(seed, 5)).Perm(len(all))
				var ref, cand []history
				for k, o := range order[:2*c.students] {
					if k%2 == 0 {
						ref = append(ref, all[o])
					} else {
						cand = append(cand, all[o])
					}
				}
				_, accepted := check(t, in, ref)
				_, p := check(t, in, cand)
				if alarms(quality.Compare(accepted, p)) {
					n++
				}
			}
			t.Logf("%d alarms in %d draws of two times %d students", n, draws, c.students)
			if n > maxAlarms(draws) {
				t.Errorf("%d alarms in %d draws of two times %d students", n, draws, c.students)
			}
		})
	}
}
