package advice_test

import (
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/student/progress/progresstest"
	"cohort/coordinator/wire"
)

// learner is a student of a course with the skills a to d.
type learner struct {
	*progresstest.History
	course *advice.Course
	model  advice.Predictions
}

func newLearner(c *wire.Curriculum, script string) *learner {
	return &learner{History: progresstest.New().Play(script), course: advice.NewCourse([]string{"a", "b", "c", "d"}, c)}
}

func (l *learner) student() *advice.Student {
	s := l.course.NewStudent()
	for k := range l.Answers {
		s.Add(&l.Answers[k])
	}
	return s
}

// choose adds candidates, such as "a b:item", to a request.
func (l *learner) choose(candidates string, r wire.NextRequest) wire.NextReply {
	for word := range strings.FieldsSeq(candidates) {
		r.Items = append(r.Items, progresstest.Question(word))
	}
	return advice.NewQuery(r).Choose("ada", l.student(), l.model, l.Now)
}

// follow answers up to 40 questions, until the candidates are finished. It returns the skills that were asked. The student
// answers correctly, except on the skill weak.
func (l *learner) follow(candidates string, r wire.NextRequest, weak string) (asked string) {
	for reply := l.choose(candidates, r); reply.Next != nil && !reply.Finished && len(asked) < 40; reply = l.choose(candidates, r) {
		l.Add(progress.Answer{Question: reply.Next.Question, Correct: reply.Next.Skill != weak}, false)
		asked += reply.Next.Skill
	}
	return asked
}

func bAfterA() wire.NextRequest { return wire.NextRequest{After: map[string][]string{"b": {"a"}}} }

// sceptical returns a curriculum by which correct answers on skill a say almost nothing.
func sceptical() *wire.Curriculum {
	return &wire.Curriculum{Skills: []wire.CurriculumSkill{{Name: "a", Tracing: &wire.Tracing{Prior: 0.1, Learn: 0.01, Guess: 0.8, Slip: 0.1}}}}
}

func TestChoose_SelectsSkillFromAnswerHistory(t *testing.T) {
	t.Parallel()
	const stuck = "0000000000"
	for _, c := range []struct {
		script, candidates, want string
		purpose                  wire.Purpose
	}{
		{"", "b a c", "b", wire.PurposeStart},
		{"a11", "a b c", "a", wire.PurposePractice},
		{"a111", "a b c", "b", wire.PurposeStart},
		{"a1110", "a b c", "b", wire.PurposeStart},
		{"a111111111100 b1", "a b c", "a", wire.PurposeRefresh},
		{"a111 c1 a00", "b a", "a", wire.PurposeRefresh},
		{"a111 c1 a00", "b", "b", wire.PurposeStart},
		{"a01010", "a b c", "b", wire.PurposeStart},
		{"a01010 b1", "a b c", "a", wire.PurposePractice},
		{"a01010", "a", "a", wire.PurposePractice},
		{"a111 b111 c11111", "a b c", "a", wire.PurposeReview},
		{"b11111 a111 c111", "a b c", "b", wire.PurposeReview},
		{"a111 b1 +240h", "a b c", "b", wire.PurposePractice},
		{"a111 b1 +960h", "a b c", "a", wire.PurposeRefresh},
		{"a111 b111 +960h a1", "a b c", "c", wire.PurposeStart},
		{"a111 b111 +960h a1 c1", "a b c", "b", wire.PurposeRefresh},
		{"a111 b" + stuck, "a b c", "a", wire.PurposePrerequisite},
		{"a111 b" + stuck + " a1", "a b c", "b", wire.PurposeStuck},
		{"a11111 b" + stuck, "a b c", "c", wire.PurposeStart},
		{"b" + stuck + " a" + stuck, "a b c", "c", wire.PurposeStart},
		{"b" + stuck + " a" + stuck + " c1", "a b c", "b", wire.PurposeStuck},
		{"a0001:p a0001:q", "a b c", "a", wire.PurposePractice},
		{"a111", "a:p c,a:q b:r c:s", "b", wire.PurposeStart},
	} {
		var request wire.NextRequest
		if strings.HasPrefix(c.script, "a111") {
			request = bAfterA()
		}
		r := newLearner(nil, c.script).choose(c.candidates, request)
		if r.Next.Skill != c.want || r.Purpose != c.purpose {
			t.Errorf("%q among %s: got %s for %s, want %s for %s", c.script, c.candidates, r.Next.Skill, r.Purpose, c.want, c.purpose)
		}
	}
}

func TestChoose_SortsOnlyTheSkillsThatTheLogPlaces(t *testing.T) {
	t.Parallel()
	skills := []wire.CurriculumSkill{{Name: "c"}, {Name: "a"}, {Name: "d", Unplaced: true}}
	for _, c := range []struct {
		isCommon, isRequested bool
		want                  string
	}{{true, false, "cbda"}, {true, true, "abdc"}, {false, false, "abdc"}} {
		l := newLearner(&wire.Curriculum{Ordered: c.isCommon, Skills: skills}, "")
		asked := l.follow("a b d c", wire.NextRequest{Ordered: &c.isRequested}, "")
		if got := string(slices.Compact([]byte(asked))); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestChoose_GivesAStuckSkillAQuarterOfTheQuestions(t *testing.T) {
	t.Parallel()
	for _, candidates := range []string{"a b c", "a:1 a:2 a:3 a:4 b:5 c:6 c:7 c:8 c:9"} {
		asked := newLearner(nil, "a111 c111 b0000000000").follow(candidates, bAfterA(), "b")
		if strings.Count(asked, "b") < 10 || strings.Contains(asked, "bb") {
			t.Errorf("among %s: got %s, want b at least 10 times and never twice in a row", candidates, asked)
		}
	}
}

func TestChoose_FinishesEveryKindOfLesson(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		curriculum               *wire.Curriculum
		script, candidates, want string
	}{
		{nil, "", "a:1 c:2 d:3", "acdacdacd"},
		{nil, "a0:1", "a:1", strings.Repeat("a", 12)},
		{nil, "a1", "a:1", strings.Repeat("a", 5)},
		{nil, "", "a,b:1 a,b:2 a,b:3", "aaa"},
		{nil, "", "a,b:1 a:2 a:3 a:4 b:5 b:6", "aaabbb"},
		{sceptical(), "", "a", strings.Repeat("a", 3+6)},
		{sceptical(), "a1:1 a1:2 a1:3", "a:3", strings.Repeat("a", 6)},
		{sceptical(), "a111 c" + strings.Repeat("1", 20), "a", ""},
	} {
		l := newLearner(c.curriculum, c.script)
		if got := l.follow(c.candidates, bAfterA(), ""); got != c.want || !l.choose(c.candidates, bAfterA()).Finished {
			t.Errorf("%q among %s: got %s, want to finish after %s", c.script, c.candidates, got, c.want)
		}
	}
}

func TestChoose_SelectsItemNearestToTargetWithinSkill(t *testing.T) {
	t.Parallel()
	l := newLearner(nil, "")
	l.model.P = []float64{0.2, advice.Target, 0.6, 0.99}
	if got := l.choose("a:1 b:2 a:3 a:4", wire.NextRequest{}).Next.Item; got != "3" {
		t.Errorf("got item %s, want 3", got)
	}
}

func TestChoose_AdvisesExtraPracticeAfterEasyItems(t *testing.T) {
	t.Parallel()
	c := &wire.Curriculum{Easiness: map[string]float64{"easy": 1.5}}
	for script, want := range map[string]wire.Purpose{"a111:easy!": wire.PurposeExtra, "a111:usual!": wire.PurposeStart} {
		if r := newLearner(c, script).choose("a b", bAfterA()); r.Purpose != want || r.Blocked != nil {
			t.Errorf("%s: got %+v, want the purpose %s and no blocked skill", script, r, want)
		}
	}
}

func TestChoose_PostponesTheLastQuestionIfTheModelIsConvinced(t *testing.T) {
	t.Parallel()
	c := &wire.Curriculum{Skills: []wire.CurriculumSkill{{Name: "a", Tracing: &wire.Tracing{Prior: 0.25, Learn: 0.3, Guess: 0.1, Slip: 0.1}}}}
	for want, request := range map[string]wire.NextRequest{"aacccbba": {}, "aaacccbb": bAfterA()} {
		if got := newLearner(c, "").follow("a c b", request, ""); got != want {
			t.Errorf("with the prerequisites %v: got %s, want %s", request.After, got, want)
		}
	}
}

func TestRecommendAmong_PostponesLikeChoose(t *testing.T) {
	t.Parallel()
	c := &wire.Curriculum{Skills: []wire.CurriculumSkill{{Name: "a", Tracing: &wire.Tracing{Prior: 0.25, Learn: 0.3, Guess: 0.1, Slip: 0.1}}}}
	if got := newLearner(c, "a11").student().RecommendAmong([]string{"a", "c"}, true, 0).Skill; got != "c" {
		t.Errorf("got skill %s, want c", got)
	}
}

func TestChoose_AsksForMoreItemsIfARepeatCannotCount(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]bool{"a0:p a1:q": true, "a01:q": false, "a0:q a1:p": false, "a1:p a1:r a1:q": false} {
		reason := newLearner(nil, script).choose("a:q", wire.NextRequest{}).Reason
		if got := strings.Contains(reason, "offer more items"); got != want {
			t.Errorf("%s: got the reason %q, want the advice: %t", script, reason, want)
		}
	}
}

func TestChoose_WithATargetNamesTheOpenSkillOfAnItem(t *testing.T) {
	t.Parallel()
	r := newLearner(nil, "").choose("b,a:p", wire.NextRequest{After: bAfterA().After, Target: 0.6})
	if r.Next == nil || r.Next.Skill != "a" {
		t.Errorf("got %+v, want skill a", r.Next)
	}
}

func TestChoose_MeetsAPrerequisiteThatIsDone(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		script, status   string
		confirms         bool
		target, mastered float64
		isMet            bool
	}{
		{"a111", wire.StatusLearning, false, 0, 0, true},
		{"a111", wire.StatusLearning, true, 0.6, 0, true},
		{"a111", wire.StatusLearned, true, 0, 0.9, false},
		{"a111", wire.StatusLearning, true, 0, 0.4, true},
		{"a11", wire.StatusLearning, false, 0, 0, false},
		{"a11", wire.StatusDue, false, 0, 0, true},
		{"a11", wire.StatusLearned, true, 0, 0, false},
	} {
		l := newLearner(sceptical(), c.script)
		masteries := map[string]wire.Mastery{"a": {P: 0.5, Status: c.status}}
		l.model = advice.Predictions{P: []float64{0.5, 0.5}, Masteries: masteries, ConfirmsProgress: c.confirms}
		r := l.choose("b", wire.NextRequest{After: bAfterA().After, Target: c.target, Mastered: c.mastered})
		if isMet := r.Next != nil; isMet != c.isMet {
			t.Errorf("%+v: got %s", c, r.Reason)
		}
	}
}

func TestChoose_WithATargetRepeatsTheItemsOfAWeakSkill(t *testing.T) {
	t.Parallel()
	shown := map[string]wire.Mastery{"a": {Status: wire.StatusLearned}, "b": {Status: wire.StatusLearning}}
	for script, want := range map[string]string{"b0:r c1111 b0:q": "r", "b0:r b0:q": "p"} {
		l := newLearner(nil, script)
		l.model = advice.Predictions{P: []float64{0.75, 0.1, 0.1}, Masteries: shown}
		if got := l.choose("a:p b:q b:r", wire.NextRequest{Target: 0.75}).Next.Item; got != want {
			t.Errorf("%s: got %s, want %s", script, got, want)
		}
	}
}

func TestChoose_NamesACycleOfPrerequisites(t *testing.T) {
	t.Parallel()
	for want, after := range map[string]map[string][]string{
		"a":   {"a": {"a"}},
		"bcd": {"a": {"b"}, "b": {"c"}, "c": {"d"}, "d": {"b"}},
		"":    {"a": {"b", "c"}, "b": {"d"}, "c": {"d"}},
	} {
		r := newLearner(nil, "").choose("a e", wire.NextRequest{After: after})
		if strings.Join(r.Cycle, "") != want || strings.Contains(r.Reason, "cycle") != (want != "") || r.Next.Skill != "e" {
			t.Errorf("%v: got %+v, want the cycle %q and skill e", after, r, want)
		}
	}
}

func TestRecommend_ContinuesTheStudentsOwnWork(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{"": "a", "c011": "c", "b0 c0": "c", "b111": "c", "d111": "a", "a0 c111": "a", "c0 typo0": "c"} {
		if got := newLearner(nil, script).student().Recommend(false, 0).Skill; got != want {
			t.Errorf("%q: got %s, want %s", script, got, want)
		}
	}
}

func TestRecommend_ContinuesANewUnitOnlyWhileItIsCurrent(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{"c0 new01": "new", "new01 c" + strings.Repeat("1", 20): "d"} {
		if got := newLearner(nil, script).student().Recommend(true, 0).Skill; got != want {
			t.Errorf("%q: got %s, want %s", script, got, want)
		}
	}
}

func TestReviews_ListsFadedSkillsByUrgency(t *testing.T) {
	t.Parallel()
	l := newLearner(sceptical(), "c111 +480h b111 d0 +960h a111")
	if got := l.student().Reviews(nil, l.Now.UnixMilli()); !slices.Equal(got, []string{"c", "b"}) {
		t.Errorf("got %v, want c and b", got)
	}
}
