package advice_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// drawScript returns the words of a random history on the skills a and c, with retries, pauses and combined skills.
func drawScript(t *rapid.T) []string {
	word := rapid.StringMatching(`&?(a|c|a,c)([01]{1,6}|1{4}|0{6})(:[pq])?(/[24])?!?|\+(1|7|90)d`)
	return rapid.SliceOfN(word, 1, 40).Draw(t, "script")
}

func drawCurriculum(t *rapid.T) *wire.Curriculum {
	return rapid.SampledFrom([]*wire.Curriculum{nil, sceptical(), {HalfLife: 30}, {HalfLife: 120}}).Draw(t, "curriculum")
}

func TestDone_SurvivesASlipAfterAPause(t *testing.T) {
	t.Parallel()
	l := newLearner(nil, "a"+strings.Repeat("1", 24)+" +9d a0")
	if got := l.student().Summarise(nil, l.model, nil, l.Now.UnixMilli()).Skills["a"]; !got.Done {
		t.Errorf("got %+v, want a done skill", got)
	}
	if got := l.choose("b", bAfterA()); got.Next == nil {
		t.Errorf("got %+v, want a question of the next skill", got)
	}
}

func TestDone_IsWithdrawnByNoAnswer(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := newLearner(drawCurriculum(t), strings.Join(drawScript(t), " "))
		request := bAfterA()
		request.Skills = []string{"b"}
		s := l.course.NewStudent()
		wasDone := false
		for k := range l.Answers {
			s.Add(&l.Answers[k])
			isDone := s.Summarise(nil, l.model, nil, l.Now.UnixMilli()).Skills["a"].Done
			isUnlocked := advice.NewQuery(request).Choose("ada", s, l.model, l.Now).Next != nil
			if (wasDone && !isDone) || isUnlocked != isDone {
				t.Fatalf("answer %d: done went from %t to %t, and the next skill is unlocked: %t", k, wasDone, isDone, isUnlocked)
			}
			wasDone = isDone
		}
	})
}

func TestStatus_IsDueExactlyForReviews(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := newLearner(drawCurriculum(t), strings.Join(drawScript(t), " "))
		verdict := rapid.SampledFrom([]string{wire.StatusLearning, wire.StatusLearned, wire.StatusDue}).Draw(t, "mastery")
		model := advice.Predictions{ConfirmsProgress: true, Masteries: map[string]wire.Mastery{"a": {Status: verdict}, "c": {Status: verdict}}}
		s := l.student()
		now := l.Now.UnixMilli()
		for skill, got := range s.Summarise(nil, model, nil, now).Skills {
			want := wire.StatusLearning
			switch {
			case slices.Contains(s.Reviews(nil, now), skill):
				want = wire.StatusDue
			case slices.Contains(s.Stuck(), skill):
				want = wire.StatusStuck
			case got.Done && verdict != wire.StatusLearning:
				want = wire.StatusLearned
			}
			if got.Status != want {
				t.Fatalf("skill %s: got %+v, want the status %q", skill, got, want)
			}
		}
	})
}

func TestChoose_FinishesALessonDespiteAFailedDoneSkill(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		l := newLearner(drawCurriculum(t), "a111 "+strings.Join(drawScript(t), " ")+" a000!")
		s := l.student()
		if !slices.Contains(append(s.Reviews(nil, 0), s.Stuck()...), "a") {
			t.Fatal("the failed skill is neither due for review nor stuck")
		}
		asked := l.follow("a b c d", bAfterA(), "a")
		if !l.choose("a b c d", bAfterA()).Finished {
			t.Fatalf("the lesson is not finished after %s", asked)
		}
	})
}

func TestChoose_ReviewsASkillThatWasFinishedByLuck(t *testing.T) {
	t.Parallel()
	const lucky = "a111111/2 "
	for later, want := range map[string]string{
		"b1":                   "b practice",
		"b1 +40d":              "a refresh",
		"a00000000/2 b1":       "a refresh",
		"a00000000/2":          "b start",
		"a000000000000/2 b1":   "a stuck",
		"a0000/2 a111111/2 b1": "b practice",
	} {
		reply := newLearner(nil, lucky+later).choose("a b", bAfterA())
		if got := reply.Next.Skill + " " + string(reply.Purpose); got != want {
			t.Errorf("after %s: got %s, want %s", later, got, want)
		}
	}
}

func TestChoose_NeverStarvesANewSkill(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		stuck := rapid.SampledFrom([]string{"b1", "b0000000000", "b111 b000000000000"}).Draw(t, "history of b")
		pattern := rapid.StringMatching(`[01]{1,6}|11010`).Draw(t, "outcomes on a")
		request := rapid.SampledFrom([]wire.NextRequest{{}, bAfterA()}).Draw(t, "request")
		l := newLearner(nil, "a111 a000 "+stuck)
		asked := ""
		for strings.Count(asked, "c") < 3 {
			skill := l.choose("a b c", request).Next.Skill
			outcomes := map[string]byte{"a": pattern[strings.Count(asked, "a")%len(pattern)], "b": '0', "c": '1'}
			l.Play(fmt.Sprintf("%s%c/2", skill, outcomes[skill]))
			asked += skill
			if len(asked) > 80 {
				t.Fatalf("skill c still waits after %s", asked)
			}
		}
	})
}

func TestChoose_StaysFinishedAfterErrors(t *testing.T) {
	t.Parallel()
	if reply := newLearner(nil, "a111 b111 a00").choose("a b", bAfterA()); !reply.Finished {
		t.Errorf("got %+v, want the lesson to stay finished", reply)
	}
}

func TestChoose_ReviewsAfterAPauseInsteadOfAdvisingExtraPractice(t *testing.T) {
	t.Parallel()
	if reply := newLearner(sceptical(), "a111 +200d").choose("a", wire.NextRequest{}); !reply.Finished || reply.Purpose != wire.PurposeRefresh {
		t.Errorf("got %+v, want a review of a finished lesson", reply)
	}
}
