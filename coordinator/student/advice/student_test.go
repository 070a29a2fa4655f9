package advice_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// learner is a student whose answers are half a minute apart.
type learner struct {
	*advice.Student
	now   time.Time
	items []string
}

func newLearner(c *wire.Curriculum) *learner {
	return &learner{Student: advice.NewCourse([]string{"a", "b", "c"}, c).NewStudent(), now: time.Date(2026, time.March, 2, 9, 0, 0, 0, time.UTC)}
}

func (l *learner) answer(q wire.Question, correct bool) {
	l.now = l.now.Add(30 * time.Second)
	l.items = append(l.items, q.Item)
	l.Add(q, correct, l.now.UnixMicro())
}

// play adds the answers of a script. "a110" is two correct answers and a wrong answer on skill a, and "+40" is a pause of 40 days.
func (l *learner) play(script string) *learner {
	for word := range strings.FieldsSeq(script) {
		var days int
		if _, err := fmt.Sscanf(word, "+%d", &days); err == nil {
			l.now = l.now.AddDate(0, 0, days)
			continue
		}
		for _, outcome := range word[1:] {
			l.answer(wire.Question{Skill: word[:1]}, outcome == '1')
		}
	}
	return l
}

func (l *learner) choose(questions []wire.AskedQuestion, after map[string][]string) advice.Decision {
	return l.Choose(advice.Request{
		Questions: questions, After: after, MaxConsecutive: advice.MaxConsecutive, Now: l.now.UnixMilli(), Recent: advice.RecentOf(l.items),
	})
}

// questionsOn returns questions from words such as "a" (a skill) and "a1" (an item of that skill).
func questionsOn(words string) (all []wire.AskedQuestion) {
	for word := range strings.FieldsSeq(words) {
		q := wire.AskedQuestion{Question: wire.Question{Skill: word[:1]}, P: advice.Target}
		if len(word) > 1 {
			q.Item = word
		}
		all = append(all, q)
	}
	return all
}

func TestChoose_SelectsSkillFromAnswerHistory(t *testing.T) {
	t.Parallel()
	const stuck = "0000000000"
	after := map[string][]string{"b": {"a"}}
	for _, c := range []struct {
		script, candidates, want string
		purpose                  advice.Purpose
	}{
		{"", "b a c", "b", advice.Start},
		{"a11", "a b c", "a", advice.Practise},
		{"a111", "a b c", "b", advice.Start},
		{"a1110", "a b c", "b", advice.Start},
		{"a111111111100 b1", "a b c", "a", advice.Practise},
		{"a01010", "a b c", "b", advice.Start},
		{"a01010 b1", "a b c", "a", advice.Practise},
		{"a01010", "a", "a", advice.Practise},
		{"a111 b111 c11111", "a b c", "a", advice.Review},
		{"b11111 a111 c111", "a b c", "b", advice.Review},
		{"a111 b1 +10", "a b c", "b", advice.Practise},
		{"a111 b1 +40", "a b c", "a", advice.Refresh},
		{"a111 b111 +40 a1", "a b c", "c", advice.Start},
		{"a111 b111 +40 a1 c1", "a b c", "b", advice.Refresh},
		{"a111 b" + stuck, "a b c", "a", advice.Prerequisite},
		{"a111 b" + stuck + " a1", "a b c", "b", advice.Retry},
		{"a11111 b" + stuck, "a b c", "c", advice.Start},
		{"a" + stuck + " b" + stuck, "a b c", "a", advice.Prerequisite},
		{"b" + stuck + " a" + stuck, "a b c", "c", advice.Start},
		{"b" + stuck + " a" + stuck + " c1", "a b c", "b", advice.Retry},
	} {
		d := newLearner(nil).play(c.script).choose(questionsOn(c.candidates), after)
		if d.Skill != c.want || d.Purpose != c.purpose {
			t.Errorf("%q among %s: got %s for purpose %d, want %s for purpose %d", c.script, c.candidates, d.Skill, d.Purpose, c.want, c.purpose)
		}
	}
}

func TestChoose_FollowsTheCommonOrder(t *testing.T) {
	t.Parallel()
	skills := []wire.CurriculumSkill{{Name: "c"}, {Name: "a"}}
	for ordered, want := range map[bool]string{true: "c", false: "b"} {
		l := newLearner(&wire.Curriculum{Ordered: ordered, Skills: skills})
		if d := l.choose(questionsOn("b a c"), nil); d.Skill != want {
			t.Errorf("ordered = %t: got %s, want %s", ordered, d.Skill, want)
		}
		if got := l.Course().Taught(); !slices.Equal(got, []string{"c", "a"}) {
			t.Errorf("got the taught skills %v, want c and a", got)
		}
	}
}

func TestChoose_GivesAStuckSkillAQuarterOfTheQuestions(t *testing.T) {
	t.Parallel()
	for _, candidates := range []string{"a b c", "a1 a2 a3 a4 b1 c1 c2 c3 c4"} {
		l := newLearner(nil).play("a111 c111 b0000000000")
		var asked string
		for range 40 {
			q := l.choose(questionsOn(candidates), map[string][]string{"b": {"a"}}).Question
			l.answer(q.Question, q.Skill != "b")
			asked += q.Skill
		}
		if strings.Count(asked, "b") < 10 || strings.Contains(asked, "bb") {
			t.Errorf("among %s: got %s, want b at least 10 times and never twice in a row", candidates, asked)
		}
	}
}

func TestChoose_RepeatsAnItemOnlyAfterOthers(t *testing.T) {
	t.Parallel()
	l := newLearner(nil)
	var asked []string
	for range 9 {
		q := l.choose(questionsOn("a1 b1 c1"), nil).Question
		l.answer(q.Question, true)
		asked = append(asked, q.Item)
	}
	if want := slices.Repeat([]string{"a1", "b1", "c1"}, 3); !slices.Equal(asked, want) {
		t.Errorf("got %v, want %v", asked, want)
	}
}

func TestChoose_SelectsItemNearestToTargetWithinSkill(t *testing.T) {
	t.Parallel()
	questions := questionsOn("a1 b1 a2 a3")
	for k, p := range []float64{0.2, advice.Target, 0.6, 0.99} {
		questions[k].P = p
	}
	if got := newLearner(nil).choose(questions, nil).Question.Item; got != "a2" {
		t.Errorf("got %s, want a2", got)
	}
}

func TestKnown_WeighsAnswersByItemEasiness(t *testing.T) {
	t.Parallel()
	known := func(item string, correct bool) float64 {
		l := newLearner(&wire.Curriculum{Easiness: map[string]float64{"easy": 1.5, "hard": -1.5}})
		l.answer(wire.Question{Skill: "a", Item: item}, correct)
		return l.Known("a", 0)
	}
	for _, correct := range []bool{true, false} {
		got := []float64{known("easy", correct), known("usual", correct), known("hard", correct)}
		if got[0] >= got[1] || got[1] >= got[2] {
			t.Errorf("correct = %t: got %v after an easy, a usual and a hard item, want a rising probability", correct, got)
		}
	}
}

func TestStuck_NeedsManyAnswersWithoutProgress(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]bool{
		"a000000000": false, "a0000000000": true, "a0010001000": true, "a00000000001": true, "a000000000011": false,
		"a1111111110000": false, "a0000000000111": false,
	} {
		if got := slices.Contains(newLearner(nil).play(script).Stuck(), "a"); got != want {
			t.Errorf("%s: got stuck = %t, want %t", script, got, want)
		}
	}
}

func TestIsDone_StaysTrueAfterLongPause(t *testing.T) {
	t.Parallel()
	l := newLearner(nil).play("a111 +400")
	if known := l.Known("a", l.now.UnixMilli()); !l.IsDone("a") || known > 0.3 || known < advice.DefaultTracing().Prior {
		t.Errorf("got done = %t with probability %.2f, want a done skill with about a newcomer's probability", l.IsDone("a"), known)
	}
}
