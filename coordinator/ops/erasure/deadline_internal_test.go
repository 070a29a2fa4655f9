package erasure

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/ops/retention"
	"cohort/coordinator/wire"
)

// Two students are erased each day, one of them during the weekly run.
func TestDeadline_SixtyDaysOfErasures(t *testing.T) {
	t.Parallel()
	c := newCalendar(t, 125)
	checked := map[string]bool{}
	for day := range 60 {
		finishRun := func() {}
		if day%7 == 0 {
			finishRun = c.startRun(fmt.Sprint("weights of day ", day))
		}
		c.eraseNext()
		c.advance(2 * time.Hour)
		finishRun()
		c.advance(10 * time.Hour)
		c.eraseNext()
		c.advance(12 * time.Hour)

		if got := c.countRetrainings(); got != 0 {
			t.Fatalf("day %d: retrainings = %d, want 0", day, got)
		}
		if day >= 7 && !c.hasWeights(c.model().Previous) {
			t.Fatalf("day %d: rollback target = %d, want a version with weights", day, c.model().Previous)
		}
		if IsDue(c.State.Read(), c.now) {
			t.Fatalf("day %d: a pass is due, want all data erased and the leader idle", day)
		}
		for _, student := range c.State.Read().ForgottenStudents(nil) {
			if !checked[student.ID] && student.Deadline < c.now.Add(oneDay).UnixMilli() { // due before the next check
				c.checkCertifiedVersions(student)
				checked[student.ID] = true
			}
		}
	}
	if got, want := len(checked), 80; got != want {
		t.Errorf("due certificates = %d, want %d", got, want)
	}
	c.apply(wire.CmdPromote, wire.Promote{Model: calendarModel, Rollback: true})
}

// checkCertifiedVersions checks a certificate against the days of the weekly runs. Every run before the request had the student.
func (c *calendar) checkCertifiedVersions(student *wire.ForgottenStudent) {
	c.t.Helper()
	model := c.openCertificate(student).Models[0]
	v := c.State.Read()
	for _, version := range v.AllVersions() {
		job, _ := v.Job(nil, version.Job)
		if job.Submitted > student.Requested {
			continue
		}
		if version.HasWeights() {
			c.t.Errorf("version %d has weights at the deadline, want none", version.Version)
		}
		if model.Current.Version <= version.Version {
			c.t.Errorf("certified version = %d, want a version after %d", model.Current.Version, version.Version)
		}
	}
	if model.Current.OthersErased == 0 {
		c.t.Error("others_erased = 0, want the number of later erasures")
	}
}

func TestDeadline_RetrainsAfterALateRollback(t *testing.T) {
	t.Parallel()
	c := newCalendar(t, 3)
	c.promoteRun("first")
	c.promoteRun("second")
	c.eraseNext()
	cutoff := c.Deadline*9/10 - 2*time.Hour
	c.advance(cutoff - time.Second)
	c.apply(wire.CmdPromote, wire.Promote{Model: calendarModel, Rollback: true})
	c.apply(wire.CmdForgetStudents, c.command("pupil-0")) // neither a repeated nor a new request extends the deadline
	c.eraseNext()
	if got := c.countRetrainings(); got != 0 {
		t.Errorf("retrainings before the cutoff = %d, want 0", got)
	}
	c.advance(time.Second)
	if got := c.countRetrainings(); got != 1 {
		t.Errorf("retrainings at the cutoff = %d, want 1", got)
	}
	if c.hasWeights(2) {
		t.Error("the unused version has weights after the cutoff, want none")
	}
}

func TestDeadline_KeepsSharedWeightsUntilTheLastCutoff(t *testing.T) {
	t.Parallel()
	c := newCalendar(t, 3)
	c.promoteRun("shared")
	c.eraseNext()
	c.advance(7 * oneDay)
	c.promoteRun("shared")
	c.eraseNext()
	c.promoteRun("other")
	c.advance(13 * oneDay)
	student, _ := c.State.Read().ForgottenStudent("pupil-0")
	if got := c.openCertificate(student).Models[0].Forgotten[0].SameAs; got != 2 {
		t.Errorf("same_as = %d, want 2", got)
	}
	for _, want := range []bool{true, false} {
		needed, err := retention.Needed(t.Context(), c.State.Read(), c.Blobs, func(hash string) bool { return hash != "" })
		c.check(err)
		if got := needed[c.store("shared")]; got != want {
			t.Errorf("retention keeps the weights: %t, want %t", got, want)
		}
		c.advance(7 * oneDay)
	}
}

func TestDeadline_OfRestoredErasureIsKept(t *testing.T) {
	t.Parallel()
	l := newLeader(t, wire.FeatureLevel)
	l.Deadline = oneDay
	restored := []wire.ForgottenStudent{{ID: "record", Salt: []byte("salt"), Deadline: 7}}
	l.apply(wire.CmdForgetStudents, l.commandOf(l.State.Read(), nil, restored))
	if got := l.State.Read().ForgottenStudents(nil)[0].Deadline; got != 7 {
		t.Errorf("deadline = %d, want 7", got)
	}
}
