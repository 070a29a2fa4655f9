package systemtest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/tiertest"
)

// simCourse is a deployed model and a class of 20 students. The student "new" has no answers.
type simCourse struct {
	t    *testing.T
	api  *client.Client
	name string
	seed uint64
	ids  []string
}

// openCourse trains and deploys a model. promise is the job's mastered.right: the fraction of correct answers expected
// on a mastered skill. The seeds are fixed, because the assertions are about the quality of one trained model.
func (w *simCluster) openCourse(name string, seed uint64, promise float64) *simCourse {
	w.t.Helper()
	c := &simCourse{t: w.t, api: w.client("school"), name: name, seed: seed, ids: []string{"new", "strong", "weak"}}
	for k := range 17 {
		c.ids = append(c.ids, fmt.Sprint("student", k))
	}
	hash, err := lake.Write(w.t.Context(), w.blobs, schoolYearLog(rand.New(rand.NewPCG(seed, 0))))
	if err != nil {
		w.t.Fatal(err)
	}
	job, err := c.api.Submit(w.t.Context(), fmt.Sprintf(`name: %[1]s
kind: pipeline
course: %[1]s
data: {events: "sha256:%s", events_name: events.csv, columns: {time: time}}
split: {seed: 1}
model: {kind: rekt}
train: {workers: 1, epochs: 6}
mastered: {right: %g}
register: {model: %[1]s}
gates: {auc: 0.65, accuracy: 0.6}
`, name, hash, promise))
	if err != nil {
		w.t.Fatal(err)
	}
	w.await("the model", 10*time.Minute, func() bool { return w.status(c.api, job.ID).Status.Final() })
	if j := w.status(c.api, job.ID); j.Status != wire.Done {
		w.t.Fatalf("got %+v, want a job that is done", j.Job)
	}
	w.deployVersion(c.api, name, 1)
	return c
}

// replay sends the first lessons of the year, shifted so that the last lesson has just ended. The shift is needed
// because the API cannot predict for a date in the past. The students' IDs end with the number of lessons, so replays
// of different lengths do not mix.
func (c *simCourse) replay(lessons int) {
	c.t.Helper()
	shift := time.Since(lessonTime(lessons - 1).Add(20 * time.Minute))
	for k, id := range c.ids[1:] {
		s := simLearner{random: rand.New(rand.NewPCG(c.seed, uint64(k+1))), ability: float64(k-10) / 8}
		if ability, ok := map[string]float64{"strong": 2, "weak": -2}[id]; ok {
			s.ability = ability
		}
		var answers []wire.Attempt
		for lesson := range lessons {
			for _, a := range s.attend(lesson) {
				a.Time += shift.Microseconds()
				answers = append(answers, a)
			}
		}
		r, err := c.api.SendAttempts(c.t.Context(), c.name, fmt.Sprint(id, "-", lessons), answers)
		if err != nil || r.Accepted != len(answers) {
			c.t.Fatalf("%s, %s: got %d of %d attempts accepted, %v", c.name, id, r.Accepted, len(answers), err)
		}
	}
}

// look returns each student's knowledge state, as predicted for the current time plus pause. The lessons argument
// selects the students that replay(lessons) created.
func (c *simCourse) look(lessons int, pause time.Duration) map[string]wire.StudentStanding {
	c.t.Helper()
	var q wire.StandingsRequest
	if pause > 0 {
		q.At = time.Now().Add(pause).Format(time.RFC3339)
	}
	for _, id := range c.ids {
		q.Students = append(q.Students, fmt.Sprint(id, "-", lessons))
	}
	r, err := c.api.StandingsAt(c.t.Context(), c.name, q)
	if err != nil {
		c.t.Fatal(err)
	}
	class := map[string]wire.StudentStanding{}
	for k, s := range r.Students {
		if class[c.ids[k]] = s; len(s.P) != schoolSkills {
			c.t.Fatalf("%s: got %+v, want P of %d skills", c.name, s, schoolSkills)
		}
	}
	return class
}

// expectMeanP checks the mean of a student's P, the predicted probability of a correct answer, over all skills.
func (c *simCourse) expectMeanP(when string, s wire.StudentStanding, low, high float64) {
	c.t.Helper()
	mean := 0.0
	for _, p := range s.P {
		mean += p / schoolSkills
	}
	c.t.Logf("%s, %s, %s: mean P %.3f", c.name, when, s.Student, mean)
	if mean < low || mean > high {
		c.t.Errorf("%s, %s, %s: got mean P %.3f, want %g to %g", c.name, when, s.Student, mean, low, high)
	}
}

// expectPause checks the effects of a long pause. The probability of a correct answer (P) may drop, but not below a new
// student's P. The mastery probability is unchanged, and each skill that no longer counts as mastered is marked as
// lapsed.
func (c *simCourse) expectPause(before, after map[string]wire.StudentStanding) {
	c.t.Helper()
	for _, id := range c.ids[1:] {
		if before[id].Beyond || !after[id].Beyond { // the pause is flagged as outside the training data, in which fewer than 200 answers followed a holiday
			c.t.Errorf("%s, %s: got beyond_data %t and then %t, want false and true", c.name, id, before[id].Beyond, after[id].Beyond)
		}
		for skill, was := range before[id].Mastery {
			high, p := before[id].P[skill], after[id].P[skill]
			if low := min(high, after["new"].P[skill]); p < low-1e-6 || p > high+1e-6 {
				c.t.Errorf("%s, %s, %s: got P %g after the pause, want %g to %g", c.name, id, skill, p, low, high)
			}
			is := after[id].Mastery[skill]
			lapsed := was.Lapsed || was.Mastered == wire.Mastered && is.Mastered != wire.Mastered
			if is.P != was.P || is.Lapsed != lapsed {
				c.t.Errorf("%s, %s, %s: got %+v after %+v, want the same mastery and lapsed %t", c.name, id, skill, is, was, lapsed)
			}
		}
	}
}

// countVerdicts counts a student's skills by verdict, and the lapsed skills under "lapsed".
func countVerdicts(s wire.StudentStanding) map[string]int {
	counts := map[string]int{}
	for _, m := range s.Mastery {
		if counts[m.Mastered]++; m.Lapsed {
			counts["lapsed"]++
		}
	}
	return counts
}

func TestSchoolYear_PredictionsArePlausible(t *testing.T) {
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newGrowingCluster(t)
		defer w.close()
		w.leader()
		w.blobs = w.client("w1").Blobs(lake.ErrNotFound, lake.ErrCorrupt)
		w.startWorker("w1")
		algebra, french := w.openCourse("algebra", 1, 0.85), w.openCourse("french", 2, 0.99)
		const resumed = firstAfterHoliday + 3
		var algebraToday map[string]wire.StudentStanding

		for _, c := range []*simCourse{algebra, french} {
			newcomer := c.look(resumed, 0)["strong"] // the student has no answers in this course yet; earlier algebra answers must not affect French
			c.replay(firstAfterHoliday)
			before, back := c.look(firstAfterHoliday, 0), c.look(firstAfterHoliday, 6*schoolWeek)
			c.replay(resumed)
			after, exam := c.look(resumed, 0), c.look(resumed, 4*schoolWeek)
			c.expectPause(before, back)
			c.expectPause(after, exam)

			for _, date := range []struct {
				name      string
				class     map[string]wire.StudentStanding
				low, high float64 // bounds of the strong student's mean P
				verdict   string  // the verdict expected for at least half of the strong student's algebra skills
			}{
				{"before the holiday", before, 0.78, 0.97, wire.Mastered},
				{"first day back", back, 0.55, 0.78, "lapsed"},
				{"after three lessons", after, 0.78, 0.97, wire.Mastered},
				{"exam", exam, 0.55, 0.78, "lapsed"},
			} {
				strong, weak, fresh := date.class["strong"], date.class["weak"], date.class["new"]
				c.expectMeanP(date.name, strong, date.low, date.high)
				c.expectMeanP(date.name, weak, 0.2, 0.55)
				c.expectMeanP(date.name, fresh, 0.35, 0.6)
				if d := gocmp.Diff(newcomer.P, fresh.P); d != "" || fresh.Answers != 0 || fresh.Beyond || len(fresh.Mastery) > 0 {
					t.Errorf("%s, %s: got %+v, want a student without answers\n%s", c.name, date.name, fresh, d)
				}
				got, gotWeak := countVerdicts(strong), countVerdicts(weak)
				if c == algebra && (got[date.verdict] < schoolSkills/2 || gotWeak[wire.NotMastered] != schoolSkills || gotWeak["lapsed"] > 0) {
					t.Errorf("algebra, %s: got %v and %v, want at least half %q and only %q", date.name, got, gotWeak, date.verdict, wire.NotMastered)
				}
				if c == french && got[wire.NoPromise] != schoolSkills {
					t.Errorf("french, %s: got %v, want only %q", date.name, got, wire.NoPromise)
				}
			}
			if c == algebra {
				algebraToday = after
			}
		}
		if d := gocmp.Diff(algebraToday, algebra.look(resumed, 0)); d != "" {
			t.Errorf("French answers changed algebra (-want +got):\n%s", d)
		}
	})
}
