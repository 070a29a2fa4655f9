package join_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/support/seedtest"
)

func TestJoin_MatchesRegrades(t *testing.T) {
	t.Parallel()
	second := join.Attempt{ID: "2", Item: "q", Skill: "s", Correct: true, Time: at("9h1m")}
	cases := map[string]joinCase{}
	add := func(name, want string, undecided int, change func(*joinCase)) {
		c := joinCase{
			rows:     []dataplane.Event{{ID: "1", Item: "q", Skill: "s", Correct: true, Time: at("9h")}},
			attempts: []join.Attempt{{ID: "1", Item: "q", Skill: "s", Time: at("9h")}},
			regrades: true, want: want, undecided: undecided,
		}
		change(&c)
		cases[name] = c
	}
	add("another outcome", "r0", 0, func(*joinCase) {})
	add("the earlier rule", "r0 a0", 1, func(c *joinCase) { c.regrades = false })
	add("another skill", "r0", 0, func(c *joinCase) { c.rows[0].Skill = "t" })
	add("another item", "r0 a0", 1, func(c *joinCase) { c.rows[0].Item = "p" })
	add("another ID", "r0 a0", 1, func(c *joinCase) { c.rows[0].ID = "2" })
	add("no ID", "r0 a0", 1, func(c *joinCase) { c.rows[0].ID = "" })
	add("no item", "r0", 0, func(c *joinCase) { c.rows[0].Item = "" })
	add("no item and another skill", "r0 a0", 1, func(c *joinCase) {
		c.rows[0].Item = ""
		c.rows[0].Skill = "t"
	})
	add("five minutes later", "r0", 0, func(c *joinCase) { c.attempts[0].Time = at("9h5m") })
	add("over five minutes later", "r0 a0", 0, func(c *joinCase) { c.attempts[0].Time = at("9h5m1s") })
	add("over five minutes earlier", "a0 r0", 1, func(c *joinCase) { c.attempts[0].Time = at("8h54m59s") })
	add("a date", "r0", 0, func(c *joinCase) { c.rows[0].Time = at("0h") })
	add("row numbers", "r0 a0", 0, func(c *joinCase) {
		c.rows[0].Time = 1
		c.attempts[0].Time = 2
	})
	add("a correction", "a0@r0", 0, func(c *joinCase) {
		c.rows[0].Skill = "t"
		c.attempts[0].Correction = true
	})
	add("a second try", "r0 a1", 0, func(c *joinCase) { c.attempts = append(c.attempts, second) })
	add("an earlier attempt", "a0 r0", 0, func(c *joinCase) {
		c.attempts = slices.Insert(c.attempts, 0, join.Attempt{ID: "0", Item: "p", Skill: "s", Time: at("8h")})
	})
	add("one each", "r0 a1", 0, func(c *joinCase) {
		c.attempts = append(c.attempts, join.Attempt{ID: "1", Suffix: "@old", Item: "q", Skill: "s", Time: at("9h1m")})
	})
	checkJoins(t, cases)
}

// trueAnswer is what a history must say about an answer, whose ID is its key.
type trueAnswer struct {
	Item, Skill string
	Correct     bool
}

// student has the true answers of a student, and what the source and the attempt log have of them.
type student struct {
	truth    map[string][]trueAnswer // by ID; a slice, so that the comparison shows duplicates
	rows     []dataplane.Event
	attempts []join.Attempt
	shared   int // number of answers that are both rows and attempts
}

// drawStudent draws the truth first. Each answer is then exported, recorded or both, and may be changed on either side.
func drawStudent(r *rand.Rand) student {
	const second = int64(time.Second / time.Microsecond)
	s := student{truth: map[string][]trueAnswer{}}
	now := at("9h")
	for k := range 1 + r.IntN(30) {
		now += second * r.Int64N(120)
		id := fmt.Sprint("answer-", k)
		isExported := r.IntN(5) > 0
		isRecorded := !isExported || r.IntN(5) > 0
		given := trueAnswer{Item: fmt.Sprint("q", r.IntN(3)), Skill: fmt.Sprint("s", r.IntN(2)), Correct: r.IntN(2) == 0}
		if !isRecorded { // otherwise an attempt with another ID could cancel the answer by its time
			given.Item = "offline"
		}

		exported := given
		if r.IntN(3) == 0 {
			exported.Correct = !given.Correct
		}
		if r.IntN(6) == 0 {
			exported.Skill = "retagged"
		}
		a := join.Attempt{ID: id, Item: given.Item, Skill: given.Skill, Correct: given.Correct, Untimed: r.IntN(2) == 0}
		a.Time = now + second*(r.Int64N(601)-300)
		if isRecorded && r.IntN(4) == 0 {
			a.Correction = true
			a.Correct = r.IntN(2) == 0
		}

		want := trueAnswer{Item: a.Item, Skill: a.Skill, Correct: a.Correct}
		if isExported && !a.Correction {
			want = exported
		}
		s.truth[id] = []trueAnswer{want}
		if isExported {
			s.rows = append(s.rows, dataplane.Event{ID: id, Item: exported.Item, Skill: exported.Skill, Correct: exported.Correct, Time: now})
		}
		if isRecorded {
			s.attempts = append(s.attempts, a)
		}
		if isExported && isRecorded {
			s.shared++
		}
	}
	slices.SortStableFunc(s.attempts, func(a, b join.Attempt) int { return cmp.Compare(a.Time, b.Time) })
	return s
}

// joinEvents returns the events that a dataset stores for a join, and the number of matches.
func joinEvents(rows []dataplane.Event, attempts []join.Attempt) (events []dataplane.Event, matches int) {
	result := join.Export{Rows: rows, Zone: time.UTC, MatchesRegrades: true}.Join(attempts)
	for _, step := range result.Steps {
		if step.Attempt == join.None {
			events = append(events, rows[step.Row])
			continue
		}
		a := attempts[step.Attempt]
		e := dataplane.Event{ID: a.ID, Item: a.Item, Skill: a.Skill, Correct: a.Correct, Time: a.Time}
		if row := result.Replaced[step.Attempt]; row != join.None {
			e = join.Replace(&rows[row], e, step.Row != join.None)
		}
		events = append(events, e)
	}
	return events, result.Dropped
}

func TestJoin_RecoversGeneratedTruth(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	for k := range 300 {
		s := drawStudent(r)
		once, matches := joinEvents(s.rows, s.attempts)
		got := map[string][]trueAnswer{}
		for _, e := range once {
			got[e.ID] = append(got[e.ID], trueAnswer{Item: e.Item, Skill: e.Skill, Correct: e.Correct})
		}
		if d := gocmp.Diff(s.truth, got); d != "" {
			t.Fatalf("student %d: answers (-want +got):\n%s", k, d)
		}
		if matches != s.shared {
			t.Fatalf("student %d: got %d matches, want %d", k, matches, s.shared)
		}
		twice, _ := joinEvents(once, s.attempts)
		if d := gocmp.Diff(once, twice); d != "" {
			t.Fatalf("student %d: the second join changed the events (-first +second):\n%s", k, d)
		}
	}
}
