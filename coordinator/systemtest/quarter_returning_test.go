//go:build quarter

package systemtest

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"cohort/coordinator"
	"cohort/coordinator/wire"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/tiertest"
	"cohort/dkt/simulate"
)

// stayWeeks is the maximum number of weeks in which a returning student practices.
const stayWeeks = 4

// reportedError is the maximum mean difference between two AUCs: the AUC that an evaluation reports when the data is
// split by time, and the next week's live AUC.
const reportedError = 0.005

// returningJob returns a weekly job that promotes every version, so that each reported AUC has a live AUC to compare with.
func returningJob(dir, split string) string {
	return fmt.Sprintf(`name: weekly
kind: pipeline
schedule: {cron: '30 2 * * 1', zone: Europe/Berlin, finish_by: 6h}
source: {kind: lake, from: run-1512h, to: run, lake: {url: %q}}
data:
  columns: {student: student, item: item, skill: skill, correct: {column: correct}, time: time_ms, time_unit: ms, id: id}
split: %s
model: {embed: 16, hidden: 16}
train: {batch: 32, epochs: 12, lr: 0.01, patience: 3}
register: {model: tutor, promote: true}
gates: {auc: 0, accuracy: 0, improvement: 0}
`, dir, split)
}

// returningWeek returns the answers of week n, grouped by student. Their timestamps are moved back by a week, because
// the cluster rejects future times and its clock is still at the beginning of week n.
func (q *quarterSimulation) returningWeek(n int) map[string][]wire.Attempt {
	q.t.Helper()
	config, students := q.config, map[string][]wire.Attempt{}
	config.Students /= 2 // including returning students, a week then has about 270 students
	err := simulate.ReturningWeek(config, q.drift, n, stayWeeks, func(a simulate.Answer) error {
		id := fmt.Sprint("student-", a.Student)
		students[id] = append(students[id], wire.Attempt{
			ID: fmt.Sprint(n, "-", a.Order), Item: fmt.Sprint(a.Problem + 1), Skill: fmt.Sprint(a.Skill + 1), Correct: a.Correct,
			Time: (q.weekStart(n-1).UnixMilli() + a.At) * 1000,
		})
		return nil
	})
	if err != nil {
		q.t.Fatal(err)
	}
	return students
}

// writeReturningWeek writes the file with the answers of a week.
func (q *quarterSimulation) writeReturningWeek(n int) {
	q.t.Helper()
	log, students := bytes.NewBufferString("id,student,item,skill,correct,time_ms\n"), q.returningWeek(n)
	for _, id := range slices.Sorted(maps.Keys(students)) {
		for _, a := range students[id] {
			fmt.Fprintf(log, "%s,%s,%s,%s,%t,%d\n", a.ID, id, a.Item, a.Skill, a.Correct, a.Time/1000)
		}
	}
	if err := os.WriteFile(filepath.Join(q.dir, fmt.Sprintf("week-%02d.csv", n)), log.Bytes(), 0o600); err != nil {
		q.t.Fatal(err)
	}
}

// runReturningWeek retrains before week n, and then sends that week's answers through the API. It returns the AUC that
// the new version's evaluation reported, and the version's live AUC.
func (q *quarterSimulation) runReturningWeek(n int) (reported, live float64) {
	q.t.Helper()
	job := q.retrain(n - 1)
	e, err := q.api.Evaluation(q.t.Context(), job.ID, "evaluate")
	if err != nil || job.Status != wire.Done {
		q.t.Fatalf("job %s is %s (%s): %v", job.ID, job.Status, job.Reason, err)
	}
	version := n - historyWeeks + 1
	q.serve(version)
	students := q.returningWeek(n)
	for _, id := range slices.Sorted(maps.Keys(students)) {
		if _, err := q.api.SendAttempts(q.t.Context(), "", id, students[id]); err != nil {
			q.t.Fatal(err)
		}
	}
	live = q.liveAUC(version, 9)
	q.writeReturningWeek(n)
	q.stopAll()
	return e.Of.AUC, live
}

// meanGap simulates a quarter, or its first weeks, with the given split. It returns the mean difference between the
// reported AUC and the next week's live AUC.
func meanGap(t *testing.T, split string) (gap float64) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		withKey := func(c *coordinator.Config) { c.MaskKey = []byte(mask.DefaultKey) } // the key lets the gateway find a student's history in the training data
		job := func(dir string) string { return returningJob(dir, split) }
		q := startQuarter(t, firstQuarter(t), withKey, job, (*quarterSimulation).writeReturningWeek)
		defer q.close()
		weeks := tiertest.Pick(5, quarterWeeks)
		for k := range weeks {
			reported, live := q.runReturningWeek(historyWeeks + k)
			t.Logf("week %2d: reported %.4f, live %.4f", k+1, reported, live)
			gap += (reported - live) / float64(weeks)
		}
	})
	t.Logf("split %s: the reported AUC differs from the live AUC by %+.4f on average", split, gap)
	return gap
}

func TestReturningStudents_TimeSplitAUCMatchesLiveAUC(t *testing.T) {
	t.Parallel()
	t.Run("time", func(t *testing.T) {
		t.Parallel()
		if gap := meanGap(t, "{by: time, test: 7d}"); math.Abs(gap) > reportedError {
			t.Errorf("got a mean gap of %+.4f, want at most %g", gap, reportedError)
		}
	})
	t.Run("student", func(t *testing.T) { // only logs the gap of a split by student, for comparison
		t.Parallel()
		skipWithoutQuarters(t)
		meanGap(t, "{test: 0.2, valid: 0.2}")
	})
}
