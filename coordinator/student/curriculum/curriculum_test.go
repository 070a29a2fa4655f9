package curriculum_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/student/curriculum"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// course describes a simulated log. Each student answers each skill of a path ten times.
type course struct {
	path      func(random *rand.Rand, student int) []string
	truth     wire.Tracing
	pauseDays int64   // between the fifth and the sixth answer
	forgets   float64 // probability of losing the skill in that pause
}

func (c course) fit(t *testing.T) *wire.Curriculum {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	events := lake.NewEvents()
	masker := mask.New([]byte("key"))
	for student := range 400 {
		at := int64(1_770_000_000_000_000)
		for _, skill := range c.path(random, student) {
			known := random.Float64() < c.truth.Prior
			for k := range 10 {
				at += 30e6
				if k == 5 {
					at += c.pauseDays * 86400e6
					known = known && random.Float64() >= c.forgets
				}
				p := c.truth.Guess
				if known {
					p = 1 - c.truth.Slip
				}
				item := random.IntN(8)
				if item == 0 { // a hard item
					p /= 2
				}
				e := dataplane.Event{Student: masker.Mask(fmt.Sprint(student)), Time: at, Skill: skill, Item: fmt.Sprint(skill, item), Correct: random.Float64() < p}
				if err := events.Add(e); err != nil {
					t.Fatal(err)
				}
				known = known || random.Float64() < c.truth.Learn
			}
		}
	}
	blobs := lake.NewMemory()
	_, id, err := lake.WriteDataset(t.Context(), blobs, events, masker.Fingerprint())
	if err != nil {
		t.Fatal(err)
	}
	alone, err := curriculum.Fit(t.Context(), blobs, id, 1)
	if err != nil {
		t.Fatal(err)
	}
	fitted, err := curriculum.Fit(t.Context(), blobs, id, 3)
	if diff := cmp.Diff(alone, fitted); diff != "" {
		t.Errorf("the curriculum depends on the threads (-one +three):\n%s", diff)
	}
	if err != nil {
		t.Fatal(err)
	}
	return fitted
}

func namesOf(c *wire.Curriculum) (names []string) {
	for _, s := range c.Skills {
		names = append(names, s.Name)
	}
	return names
}

func oneSkill(*rand.Rand, int) []string { return []string{"a"} }

func TestFit_RecoversSkillOrderFromPartialHistories(t *testing.T) {
	t.Parallel()
	order := []string{"h", "c", "f", "a", "g", "b", "e", "d"}
	part := func(random *rand.Rand, student int) []string {
		if student == 0 {
			return []string{"rare"}
		}
		from := random.IntN(len(order) - 2)
		return order[from : from+3]
	}
	c := course{path: part, truth: progress.Tracing()}.fit(t)
	if !c.Ordered || !slices.Equal(namesOf(c), order) {
		t.Errorf("got %+v, want only the order %v", c, order)
	}
}

func TestFit_FindsNoOrderInRandomPractice(t *testing.T) {
	t.Parallel()
	shuffled := func(random *rand.Rand, _ int) (path []string) {
		for _, k := range random.Perm(6) {
			path = append(path, fmt.Sprint("s", k))
		}
		return path
	}
	if c := (course{path: shuffled, truth: progress.Tracing()}).fit(t); c.Ordered || len(c.Skills) != 6 {
		t.Errorf("got %+v, want six skills without an order", c)
	}
}

func TestFit_AveragesFittedAndDefaultParameters(t *testing.T) {
	t.Parallel()
	c := course{path: oneSkill, truth: wire.Tracing{Prior: 0.65, Learn: 0.35, Guess: 0.1, Slip: 0.05}}.fit(t)
	got := c.Skills[0].Tracing
	if math.Abs(got.Prior-0.45) > 0.05 || math.Abs(got.Learn-0.25) > 0.05 || math.Abs(got.Guess-0.175) > 0.05 {
		t.Errorf("got %+v, want a prior of 0.45, a learning rate of 0.25 and a guess rate of 0.175", got)
	}
	if hard := c.Easiness["a0"]; hard > -1 || c.Easiness["a1"] < 0 {
		t.Errorf("got the easiness %v, want only item a0 to be hard", c.Easiness)
	}
}

func TestFit_HalfLifeFollowsTheForgettingInTheData(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		days          int64
		forgets, want float64
	}{{0, 0, 0}, {30, 0, 120}, {30, 0.8, 30}} {
		got := course{path: oneSkill, truth: progress.Tracing(), pauseDays: c.days, forgets: c.forgets}.fit(t).HalfLife
		if got != c.want {
			t.Errorf("%+v: got a half-life of %g days", c, got)
		}
	}
}

func TestFit_GivesNoPlaceToASkillThatFewStudentsMet(t *testing.T) {
	t.Parallel()
	path := func(_ *rand.Rand, student int) []string {
		if student < 5 {
			return []string{"a", "b", "inserted"}
		}
		return []string{"a", "b"}
	}
	got := course{path: path, truth: progress.Tracing()}.fit(t).Skills
	for k := range got {
		got[k].Tracing = nil
	}
	if want := []wire.CurriculumSkill{{Name: "a"}, {Name: "b"}, {Name: "inserted", Unplaced: true}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
