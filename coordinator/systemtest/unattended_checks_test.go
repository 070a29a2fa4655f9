//go:build quarter

package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Bounds on what a course may keep. The templates keep five versions. Production, its predecessor, the starter and the
// versions since the last cleanup are additional, and each version may have a job for its replicas.
const (
	maxKeptVersions = 10
	maxKeptJobs     = 30
)

func (y *unattendedYear) errorf(format string, args ...any) {
	y.t.Helper()
	y.t.Errorf("day %d: %s", y.day, fmt.Sprintf(format, args...))
}

// within ends the test unless check succeeds in time.
func (y *unattendedYear) within(limit time.Duration, check func() error) {
	y.t.Helper()
	if err := pollFor(limit, check); err != nil {
		y.t.Fatalf("day %d: %v", y.day, err)
	}
}

// isNew reports whether a job or an alert is seen for the first time.
func (y *unattendedYear) isNew(id string) bool {
	wasSeen := y.seen[id]
	y.seen[id] = true
	return !wasSeen
}

// awaitRuns waits until every course has had its run of a night.
func (y *unattendedYear) awaitRuns(night time.Time) {
	isTonight := func(j *wire.Job) bool { return j.Submitted >= night.UnixMilli() }
	y.within(3*time.Minute, func() error {
		for _, c := range y.allCourses() {
			if !slices.ContainsFunc(y.view().JobsNamed(nil, c.name, 0), isTonight) {
				return fmt.Errorf("%s has had no run", c.name)
			}
		}
		return y.unfinishedWork()
	})
}

// wrongReplicas returns an error unless every opened course has the replicas that a user asked for last.
func (y *unattendedYear) wrongReplicas() error {
	for _, c := range y.allCourses() {
		ready := 0
		if d, ok := y.view().Deployment(nil, c.name); ok {
			ready = len(y.view().Replicas(c.name)[d.Base()])
		}
		if ready != c.replicas {
			return fmt.Errorf("%s has %d replicas, want %d", c.name, ready, c.replicas)
		}
	}
	return nil
}

func (y *unattendedYear) checkNight() {
	sleep(5 * time.Second) // the leader evaluates the alert rules
	y.within(time.Minute, y.wrongReplicas)
	y.checkJobs()
	y.checkAlerts()
	var outcomes []string
	for _, c := range y.allCourses() {
		outcomes = append(outcomes, y.recordOutcome(c))
		y.checkHistoryLengths(c)
		y.checkErasedPupils(c)
		y.checkFirstUnit(c)
		if got := len(y.view().Versions(nil, c.name)); got > maxKeptVersions {
			y.errorf("%s has %d versions, want at most %d", c.name, got, maxKeptVersions)
		}
	}
	jobs := len(y.view().Jobs(nil, 0))
	if limit := maxKeptJobs * len(outcomes); jobs > limit {
		y.errorf("got %d jobs, want at most %d", jobs, limit)
	}
	y.logf("day %d: %s; %d jobs", y.day, strings.Join(outcomes, ", "), jobs)
}

// checkJobs checks that exactly the runs on a broken export have failed.
func (y *unattendedYear) checkJobs() {
	for _, j := range y.view().Jobs(nil, 0) {
		isHealthyService := j.Kind == "serve" && j.Status != wire.Failed
		if isHealthyService || !j.Status.Final() || !y.isNew(j.ID) {
			continue
		}
		want := wire.Done
		if y.broken != 0 && j.Name == y.fromLake.name {
			want = wire.Failed
		}
		if j.Status != want {
			y.errorf("job %s is %s (%s), want %s", j.ID, j.Status, j.Reason, want)
		}
		if e, err := y.api.Evaluation(y.t.Context(), j.ID, "evaluate"); err == nil && e.LostHistory != nil {
			y.errorf("job %s warns: %s", j.ID, e.LostHistory.Warning())
		}
	}
}

// checkAlerts checks that an alert is open while an export is broken, and that no other alert has been raised.
func (y *unattendedYear) checkAlerts() {
	alerts, err := y.api.Alerts(y.t.Context(), 100)
	y.must(err)
	isReported := false
	for _, a := range alerts {
		isAboutRuns := slices.Contains([]string{jobfile.WhenJobFailed, jobfile.WhenDataGate, jobfile.WhenDrift}, a.Rule)
		isExpected := y.broken != 0 && isAboutRuns && strings.Contains(a.Text, y.fromLake.name)
		isOpen := a.Ended == 0
		isReported = isReported || (isExpected && isOpen)
		if (y.isNew(a.ID) || isOpen) && !isExpected {
			y.errorf("got the alert %s: %s", a.Rule, a.Text)
		}
	}
	if y.broken != 0 && !isReported {
		y.errorf("no alert reports the broken export")
	}
}

// recordOutcome counts and describes what a course's newest run did.
func (y *unattendedYear) recordOutcome(c *yearCourse) string {
	d, _ := y.view().Deployment(nil, c.name)
	c.versions[d.Base()] = true
	j := y.status(y.api, y.view().JobsNamed(nil, c.name, 1)[0].ID)
	outcome := "promoted"
	switch {
	case j.Status != wire.Done:
		outcome = string(j.Status)
	case j.Result["skipped"] != nil:
		outcome = "skipped"
		c.skipped++
	case string(j.Result["promoted"]) != "true":
		outcome = "declined"
		c.declined++
	}
	return fmt.Sprintf("%s@%d %s", c.name, d.Base(), outcome)
}

// checkHistoryLengths checks that every pupil has all answers, whichever version serves. While an export is broken, the lake's
// pupils have the answers of the last validated run.
func (y *unattendedYear) checkHistoryLengths(c *yearCourse) {
	var ids []string
	for _, p := range c.pupils {
		ids = append(ids, p.id)
	}
	class, err := y.api.Standings(y.t.Context(), c.name, ids...)
	y.must(err)
	for k, p := range c.pupils {
		want := p.given
		if c == y.fromLake && y.broken != 0 {
			want = p.served
		}
		got := class.Students[k]
		p.served = int(got.Answers)
		if p.served != want || got.Model == nil {
			y.t.Fatalf("day %d: %s serves %d answers of %s, want %d; %s", y.day, c.name, p.served, p.id, want, got.Why)
		}
	}
}

func (y *unattendedYear) checkErasedPupils(c *yearCourse) {
	for _, student := range y.erased {
		if view, _ := y.readStudent(y.api, c.name, student.id); view.Answers > 0 {
			y.errorf("%s serves %d answers of the erased %s", c.name, view.Answers, student.id)
		}
	}
}

// checkFirstUnit checks that the first unit stays met as a prerequisite once the second unit has begun.
func (y *unattendedYear) checkFirstUnit(c *yearCourse) {
	if c.unit == 0 {
		return
	}
	request := wire.NextRequest{Skills: []string{"unit1"}, After: map[string][]string{"unit1": {"unit0"}}}
	reply, err := y.api.NextQuestion(y.t.Context(), c.name, bestPupil, request)
	if err != nil || reply.Next == nil {
		y.errorf("%s: got %+v, %v; want a question on the second unit", c.name, reply, err)
	}
}

// checkEndOfYear checks that the erasures are certified and exact, and that the year had every outcome of a run.
func (y *unattendedYear) checkEndOfYear() {
	for _, student := range y.erased {
		if _, err := y.api.Erasure(y.t.Context(), student.id); err != nil {
			y.errorf("%s has no certificate: %v", student.id, err)
		}
	}
	for _, c := range y.allCourses() {
		y.logf("%s: %d versions served, %d were declined, %d runs skipped the training", c.name, len(c.versions), c.declined, c.skipped)
		if len(c.versions) < 2 || c.skipped == 0 {
			y.errorf("%s: want a promotion and a skipped training", c.name)
		}
	}
	if y.fromLake.declined == 0 || y.fromExport.declined >= len(y.fromExport.versions) {
		y.errorf("want declined versions without gates.accept_newer, and mostly promoted versions with it")
	}
	c := y.fromExport
	guest := &pupil{id: "guest", practice: map[int]int{}}
	y.must(y.checkSumsAfterErasure(c.name, guest.id, c.teach([]*pupil{guest}, lessonStart(y.day))[guest.id]))
	if y.violation != nil {
		y.errorf("%s", y.violation)
	}
	if line := y.errors.first.Load(); line != nil {
		y.errorf("a node logged an error: %s", *line)
	}
}
