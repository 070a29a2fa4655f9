package systemtest

import (
	"encoding/csv"
	"fmt"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// newcomerChance waits until the starter has learned from the whole log, and returns a new student's P(correct).
func (c *newCourse) newcomerChance(item string) (p float64) {
	c.t.Helper()
	if _, err := c.api.SealAttempts(c.t.Context(), 0); err != nil {
		c.t.Fatal(err)
	}
	c.await("the live statistics", time.Minute, func() bool {
		r, err := c.api.NextQuestion(c.t.Context(), "physics", "newcomer", wire.NextRequest{Items: []wire.Question{{Skill: "force", Item: item}}})
		if err != nil || r.Model.Learned != c.coordinators[c.leader()].State().Read().AttemptLog().Last {
			return false
		}
		p = r.Next.P
		return true
	})
	return p
}

func (c *newCourse) failItem(student, item string) {
	c.t.Helper()
	if _, err := c.api.SendAttempts(c.t.Context(), "physics", student, []wire.Attempt{{ID: "1", Skill: "force", Item: item}}); err != nil {
		c.t.Fatal(err)
	}
}

func TestStarter_LearnsItemDifficultyAndRevertsItOnErasure(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(fmt.Sprintf(physicsJob, ""))
		c.run()
		untouched := c.newcomerChance("hard")
		for n := range 20 {
			c.failItem(physicsStudent(n), "hard")
		}
		hard, other := c.newcomerChance("hard"), c.newcomerChance("other")
		if hard >= other || other >= untouched {
			t.Fatalf("got %.2f for the failed item, %.2f for another item of its skill and %.2f at first; want them rising", hard, other, untouched)
		}
		items, err := c.api.Items(t.Context(), "physics", 0)
		if err != nil || len(items.Items) != 1 {
			t.Fatalf("got %+v, %v; want the statistics of one item", items, err)
		}
		if r := items.Items[0].Report; r == nil || r.Skill != "force" || r.Students != 20 || r.Difficulty.Low <= 0 || items.Note != "" {
			t.Errorf("got the report %+v and the note %q, want a hard item of the skill force with 20 students", r, items.Note)
		}

		c.failItem("ada", "hard")
		if got := c.newcomerChance("hard"); got >= hard {
			t.Fatalf("got %v after another wrong answer, want less than %v", got, hard)
		}
		c.erase("ada")
		if got := c.newcomerChance("hard"); got != hard {
			t.Errorf("got %v after the erasure, want %v, as before the student's answer", got, hard)
		}
		if versions := c.coordinators[c.leader()].State().Read().Versions(nil, "physics"); len(versions) != 1 {
			t.Errorf("got %d versions, want no retraining", len(versions))
		}
	})
}

// scoreAttempts scores the course's attempt log, and returns the rows by the ID of their last answer.
func (c *newCourse) scoreAttempts() map[string][]string {
	c.t.Helper()
	job, err := c.api.Submit(c.t.Context(), "{name: scores, kind: score, course: physics, source: {kind: attempts}, score: {model: physics}}")
	if err != nil {
		c.t.Fatal(err)
	}
	c.awaitRun(job.ID, wire.Done)
	file, err := c.api.Scores(c.t.Context(), job.ID, "csv")
	if err != nil {
		c.t.Fatal(err)
	}
	defer file.Close() //nolint:errcheck // read only
	rows, err := csv.NewReader(file).ReadAll()
	if err != nil {
		c.t.Fatal(err)
	}
	byID := map[string][]string{}
	for _, row := range rows {
		byID[row[slices.Index(rows[0], "last_id")]] = row
	}
	return byID
}

func TestStarter_ScoresWithLiveDifficultiesAndWithoutRetries(t *testing.T) {
	withNewCourse(t, func(t *testing.T, c *newCourse) {
		c.store(fmt.Sprintf(physicsJob, ""))
		c.run()
		for n := range 5 {
			c.failItem(physicsStudent(n), "hard")
		}
		retried := []wire.Attempt{
			{ID: "try", Skill: "force", Item: "hard", Time: 946_684_000e6},
			{ID: "retry", Skill: "force", Item: "hard", Time: 946_684_010e6, Correct: true},
		}
		if _, err := c.api.SendAttempts(t.Context(), "physics", "ada", retried); err != nil {
			t.Fatal(err)
		}
		rows := c.scoreAttempts() // the answers were not sealed before this job
		c.newcomerChance("hard")
		view, err := c.api.Student(t.Context(), "physics", physicsStudent(0))
		if err != nil {
			t.Fatal(err)
		}
		want := []string{fmt.Sprint(view.P["force"]), fmt.Sprint(view.Mastery["force"].P)}
		if got := rows["1"][2:4]; !slices.Equal(got, want) {
			t.Errorf("got p and mastery %v, want the API's %v", got, want)
		}
		if got := rows["retry"][2:4]; got[0] == want[0] || got[1] != want[1] {
			t.Errorf("after a retry: got p and mastery %v, want only p to differ from %v", got, want)
		}
	})
}
