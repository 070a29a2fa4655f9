package gateway

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
)

func decodeAs[T any](text string) (v T) {
	must(0, json.Unmarshal([]byte(text), &v))
	return v
}

// selectionAnswers is the length of the history that selections are tested on.
const selectionAnswers = 71

// selectFrom applies a selection to a full view. The test models know the skills 0 to 19.
func selectFrom(v wire.StudentView, s wire.Selection, student *advice.Student) wire.StudentView {
	if len(s.Skills) > 0 {
		v.P, v.Mastery, v.Next = maps.Clone(v.P), maps.Clone(v.Mastery), nil
		maps.DeleteFunc(v.P, func(skill string, _ float64) bool { return !slices.Contains(s.Skills, skill) })
		maps.DeleteFunc(v.Mastery, func(skill string, _ wire.Mastery) bool { return !slices.Contains(s.Skills, skill) })
		v.BeyondSkills = slices.DeleteFunc(slices.Clone(s.Skills), func(skill string) bool { return !slices.Contains(v.BeyondSkills, skill) })
		v.Stuck = slices.DeleteFunc(slices.Clone(s.Skills), func(skill string) bool { return !slices.Contains(v.Stuck, skill) })
	}
	known := slices.DeleteFunc(slices.Clone(s.Skills), func(skill string) bool { return v.P[skill] == 0 || skill == "21" })
	now := int64(0)
	if at, err := time.Parse(time.RFC3339, v.At); err == nil {
		now = at.UnixMilli()
	}
	if next := student.RecommendAmong(known, false, now); next != nil {
		next.P = v.P[next.Skill]
		v.Next = next
	}
	only := selection{Selection: s}
	if !only.has(wire.FieldP) {
		v.P = nil
	}
	if !only.has(wire.FieldNext) {
		v.Next = nil
	}
	if !only.has(wire.FieldP) && !only.has(wire.FieldNext) {
		v.BeyondSkills = nil
	}
	if !only.has(wire.FieldMastery) {
		v.Mastery = nil
		v.Stuck = nil
	}
	if !only.has(wire.FieldHistory) {
		v.History, v.Older = nil, v.Answers
	}
	return v
}

// getStuck records ten wrong answers on a skill.
func (l *learner) getStuck(skill string) {
	for range 10 {
		l.given++
		at := morning + int64(l.given)*60e6
		l.want200(http.MethodPost, "/attempts", timed(strconv.Itoa(l.given), skill, false, at))
	}
}

func TestSelection_ReturnsPartOfTheFullResponse(t *testing.T) {
	t.Parallel()
	some := []string{"7", "21", "3", "never", "12"}
	selections := []wire.Selection{
		{Skills: some},
		{Skills: []string{"never"}},
		{Skills: some, Fields: []string{"p"}},
		{Skills: some, Fields: []string{"mastery", "next"}},
		{Fields: []string{"p"}},
		{Fields: []string{"next"}},
		{Fields: []string{"mastery"}},
		{Fields: []string{}},
	}
	for name, shape := range realShapes() {
		l := newLearner(t)
		l.use(newRealReplica(t, shape, current))
		l.getStuck("12") // random answers rarely make a student stuck
		l.getStuck("14")
		l.give(selectionAnswers - 1 - l.given)
		last := l.drawAttempts(1, 0)
		after := decodeAs[wire.StudentView](l.want200(http.MethodPost, "/attempts", last))
		full := decodeAs[wire.StudentView](l.view(""))
		student := advice.NewCourse(nil, nil).NewStudent()
		for _, a := range slices.Backward(decodeAs[wire.StudentView](l.want200(http.MethodGet, "?limit=100", "")).History) {
			question := wire.Question{Skill: a.Skill, Item: a.Item}
			student.Add(&progress.Answer{Question: question, Correct: a.Correct, Moment: dataplane.Moment{Time: a.Time}})
		}
		for _, s := range selections {
			query := s.Query().Encode()
			check := func(route string, want, got wire.StudentView) {
				if diff := cmp.Diff(selectFrom(want, s, student), got, cmpopts.EquateEmpty()); diff != "" {
					t.Errorf("%s, %s?%s (-want +got):\n%s", name, route, query, diff)
				}
			}
			check("view", full, decodeAs[wire.StudentView](l.view("&"+query)))
			check("attempts", after, decodeAs[wire.StudentView](l.want200(http.MethodPost, "/attempts?"+query, last)))
			_, text, _ := l.send("/v1/students/standing?at="+future+"&"+query, `{"students":["ann"]}`)
			if got, want := decodeAs[wire.StandingsReply](text).Students[0].P, selectFrom(full, s, student).P; !maps.Equal(got, want) {
				t.Errorf("%s, standing?%s: p is %v, want %v", name, query, got, want)
			}
		}
	}
}

func TestSelection_KeepsTheReplicasReplySmall(t *testing.T) {
	t.Parallel()
	for name, shape := range realShapes() {
		shape.Skills = 5000
		l, r := newLearner(t), newRealReplica(t, shape, current)
		l.use(r)
		l.give(30)
		for _, query := range []string{"&skill=1&skill=4999&fields=p,next,mastery", "&fields=next"} {
			sent := len(l.view(query))
			r.mu.Lock()
			if sent > 1000 || r.bytes > 1000 {
				t.Errorf("%s, %s: the replica sent %d bytes and the gateway %d, want at most 1000", name, query, r.bytes, sent)
			}
			r.mu.Unlock()
		}
	}
}

func TestSelection_OmitsFieldsOfTheNextQuestion(t *testing.T) {
	t.Parallel()
	l := newLearner(t)
	l.use(newRealReplica(t, realShapes()["dkt"], current))
	const body = `{"skills":["1","2","never"],"after":{"1":["3"]},"mastered":1}`
	want := decodeAs[wire.NextReply](l.want200(http.MethodPost, "/next", body))
	if want.Blocked == nil || want.Unknown == nil {
		t.Fatalf("the full response is %+v, want blocked and unknown skills", want)
	}
	want.Blocked, want.Reason = nil, ""
	if diff := cmp.Diff(want, decodeAs[wire.NextReply](l.want200(http.MethodPost, "/next?fields=unknown", body))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSelection_RejectsInvalidParametersBeforeRecording(t *testing.T) {
	t.Parallel()
	o := newFakeCluster(t, t.TempDir())
	for _, query := range []string{"fields=history", "fields=p,q", "skill=", strings.Repeat("skill=1&", maxQuestions+1)} {
		if status, text, _ := o.send("/v1/students/ann/attempts?"+query, attemptText("1", "1", true)); status != http.StatusBadRequest {
			t.Errorf("%.30s: got %d %s, want 400", query, status, text)
		}
	}
	if status, text, _ := o.send("/v1/students/ann/next?skill=1", `{"skills":["1"]}`); status != http.StatusBadRequest {
		t.Errorf("next: got %d %s, want 400", status, text)
	}
	if n := o.changed.Load(); n != 0 {
		t.Errorf("%d commands were committed, want 0", n)
	}
}
