package audit_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/seedtest"
)

const hour = int64(time.Hour / time.Millisecond)

// attemptsFrom returns a command from the sender app with one attempt per student.
func attemptsFrom(app string, students ...string) wire.AppendAttempts {
	c := wire.AppendAttempts{Requests: []int{len(students)}, Senders: []wire.Sender{{Who: app, From: "10.0.0.2"}}}
	for _, s := range students {
		c.Attempts = append(c.Attempts, wire.Attempt{Student: s, ID: "1", Skill: "1"})
	}
	return c
}

func TestFollow_AggregatesAttemptsPerHour(t *testing.T) {
	t.Parallel()
	log := newRaftLog(1)
	for minute := range int64(3) {
		log.addAt(t, minute*60_000, wire.CmdAppendAttempts, attemptsFrom("app", "ann", "bob"))
		log.addAt(t, minute*60_000, wire.CmdAppendAttempts, attemptsFrom("other", "ann"))
	}
	log.addAt(t, hour-1, wire.CmdStopJob, wire.StopJob{Job: "j"})
	l := open(t, t.TempDir(), 0)
	follow(t, l, log)
	awaitLines(t, l, 1)
	read := func(q audit.Query) wire.AuditPage {
		q.Limit = 100
		page, err := l.Read(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return page
	}
	if p := read(audit.Query{}); len(p.Lines) != 1 || len(p.Sums) != 2 || p.Sums[0].Count != 6 {
		t.Errorf("within the hour: %+v", p)
	}
	if p := read(audit.Query{Student: "bob"}); len(p.Lines) != 0 || len(p.Sums) != 1 || p.Student != l.Hash("bob") {
		t.Errorf("of a student: %+v", p)
	}
	if p := read(audit.Query{Since: hour}); len(p.Lines) != 0 || len(p.Sums) != 0 {
		t.Errorf("later: %+v", p)
	}
	log.addAt(t, hour, wire.CmdAssign, wire.Assign{})
	lines := awaitLines(t, l, 3)
	students := []string{l.Hash("ann"), l.Hash("bob")}
	slices.Sort(students)
	want := wire.AuditLine{
		Seq: 2, Before: lines[1].Before, Node: "c1", Log: 7, Summed: lines[1].Summed, Time: 120_000, Kind: wire.AuditWrite, Who: "app", From: "10.0.0.2",
		What: "append_attempts", On: "attempts", Students: students, Count: 6, Counts: []int{3, 3},
	}
	if d := cmp.Diff(want, lines[1]); d != "" || lines[2].Who != "other" || lines[2].Count != 3 {
		t.Errorf("%s\n%+v", d, lines[2])
	}
	if p := read(audit.Query{}); len(p.Sums) != 0 {
		t.Errorf("they are written, and still there: %+v", p.Sums)
	}
}

// written returns the trail's lines of kind AuditWrite, without duplicates.
func written(t *testing.T, l *audit.Log) (all []wire.AuditLine) {
	t.Helper()
	seen := map[string]bool{}
	for _, line := range readAll(t, l, audit.Query{}) {
		if line.Kind != wire.AuditWrite {
			continue
		}
		line.Seq, line.Before, line.Summed = 0, "", 0
		key := fmt.Sprintf("%+v", line)
		if seen[key] && len(line.Counts) == 0 {
			t.Errorf("a write is there twice: %s", key)
		}
		if !seen[key] {
			all = append(all, line)
		}
		seen[key] = true
	}
	return all
}

// After any number of crashes and power failures, the trail contains the same writes as an uninterrupted trail.
func TestFollow_RecordsSameWritesDespiteCrashes(t *testing.T) {
	t.Parallel()
	seed := seedtest.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	log, now := newRaftLog(1), int64(0)
	log.addAt(t, now, wire.CmdAssign, wire.Assign{}) // keep attempts out of entry 1, as in a real log; they would need Summed = 0, which means unset
	grow := func() {
		for range 800 + r.IntN(3000) {
			now += r.Int64N(hour / 500)
			switch n := r.IntN(100); {
			case n == 0:
				log.addAt(t, now, wire.CmdForgetStudents, wire.ForgetStudents{})
			case n < 4:
				log.addAt(t, now, wire.CmdStopJob, wire.StopJob{Job: fmt.Sprint(now)})
			case n < 20:
				log.addAt(t, now, wire.CmdAssign, wire.Assign{})
			default:
				log.addAt(t, now, wire.CmdAppendAttempts, attemptsFrom(fmt.Sprint("app", r.IntN(3)), fmt.Sprint(r.IntN(9)), fmt.Sprint(r.IntN(9))))
			}
		}
	}
	dir, restarts := t.TempDir(), 12
	if testing.Short() {
		restarts = 3
	}
	for range restarts {
		grow()
		l := open(t, dir, 50_000)
		stop := follow(t, l, log)
		enough := l.Head().Seq + 1 + r.Uint64N(8)
		poll.Until(t, "some lines", func() bool { return l.Head().Seq >= enough })
		stop()
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		files := filesOf(t, dir)
		newest := files[len(files)-1]
		info, err := os.Stat(newest)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(newest, info.Size()-r.Int64N(min(info.Size(), 2000)+1)); err != nil {
			t.Fatal(err)
		}
	}
	now += hour
	log.addAt(t, now, wire.CmdStopJob, wire.StopJob{Job: "last"})
	finish := func(dir string) []wire.AuditLine {
		l := open(t, dir, 50_000)
		follow(t, l, log)
		poll.Until(t, "the last entry is recorded", func() bool {
			lines := written(t, l)
			return len(lines) > 0 && lines[len(lines)-1].On == "last"
		})
		if f := fault(t, l, nil); f != "" {
			t.Error(f)
		}
		return written(t, l)
	}
	if d := cmp.Diff(finish(t.TempDir()), finish(dir)); d != "" {
		t.Errorf("without and with restarts:\n%s", d)
	}
}
