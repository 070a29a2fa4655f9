package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

// studentWith returns a student with answers such as "add=110". In each, 1 is a correct answer and 0 a wrong answer.
func studentWith(answers ...string) *advice.Student {
	student := advice.NewCourse(nil, nil).NewStudent()
	for _, text := range answers {
		skill, outcomes, _ := strings.Cut(text, "=")
		for _, outcome := range outcomes {
			student.Add(&progress.Answer{Question: wire.Question{Skill: skill}, Correct: outcome == '1'})
		}
	}
	return student
}

// targetQuery parses a request, and gives it the default target if it has neither a target nor a date.
func targetQuery(t *testing.T, body string) *advice.Query {
	t.Helper()
	q, err := parseNext(httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(body)))
	if err != nil {
		t.Fatal(err)
	}
	if q.Target == 0 && q.At == "" {
		q.Target = advice.Target
	}
	return advice.NewQuery(q)
}

// chooseFrom returns the response to a request for the question nearest to a target. p has the model's predictions for the candidates,
// followed by those for the prerequisite skills. The student's answers on the skills 1, 2 and 5 are evidence, but finish no skill.
func chooseFrom(t *testing.T, body string, shown map[string]wire.Mastery, p ...float64) wire.NextReply {
	t.Helper()
	query := targetQuery(t, body)
	if n := len(query.Questions()); n != len(p) {
		t.Fatalf("%d questions for the model, want %d", n, len(p))
	}
	return query.Choose("ann", studentWith("1=011", "2=011", "5=011"), advice.Predictions{P: p, Masteries: shown}, time.Time{})
}

func TestNext_ChoosesQuestionNearestToTarget(t *testing.T) {
	mastery := map[string]wire.Mastery{"1": {P: 0.9}, "2": {P: 0.5}}
	for _, c := range []struct {
		name, body string
		p          []float64
		want       string // skill and item of the question
		reason     string // substring of the expected reason
	}{
		{"nearest to 0.75", `{"skills":["1","2","3"]}`, []float64{0.9, 0.7, 0.5}, "2 ", "is 0.70, the closest to the target of 0.75 among 3 eligible questions"},
		{"nearest to the target", `{"skills":["1","2","3"],"target":0.5}`, []float64{0.9, 0.7, 0.5}, "3 ", "target of 0.50"},
		{"one of equals", `{"items":[{"item":"b","skill":"1"},{"item":"a","skill":"1"}]}`, []float64{0.5, 0.5}, "1 a", "nearly tied with 1 other question;"},
		{"above and below are equals", `{"skills":["3","2"],"target":0.5}`, []float64{0.75, 0.25}, "3 ", "nearly tied"},
		{"a skill that is mastered frees others", `{"skills":["3"],"after":{"3":["1"]}}`, []float64{0.2, 0.1}, "3 ", "among 1 eligible question."},
		{"one that is not blocks them", `{"skills":["3","4"],"after":{"3":["1","2"]}}`, []float64{0.75, 0.1, 0.99, 0.99}, "4 ", "Skill 3 is blocked until 2 is mastered: mastery is 0.50, and 0.80 is required."},
		{"one without a mastery counts by its P", `{"skills":["3"],"after":{"3":["5"]}}`, []float64{0.75, 0.81}, "3 ", "closest"},
		{"less may be enough", `{"skills":["3"],"after":{"3":["2"]},"mastered":0.5}`, []float64{0.75, 0.1}, "3 ", "closest"},
		{"nothing is left", `{"skills":["3","4"],"after":{"3":["2"],"4":["x"]}}`, []float64{0.75, 0.75, 0.1, -1}, "", "In total, 2 skills are blocked"},
		{"unknown skills are left out", `{"skills":["x","1","x"]}`, []float64{-1, 0.1, -1}, "1 ", "The model does not know 1 skill, such as x."},
	} {
		r, got := chooseFrom(t, c.body, mastery, c.p...), ""
		if r.Next != nil {
			got = r.Next.Skill + " " + r.Next.Item
		}
		if got != c.want || !strings.Contains(r.Reason, c.reason) {
			t.Errorf("%s: %q, want %q: %s", c.name, got, c.want, r.Reason)
		}
	}
	r := chooseFrom(t, `{"skills":["3","4","3"],"after":{"3":["x","2"]}}`, mastery, 0.1, 0.2, 0.3, 0.4, -1)
	half := 0.5
	want := []wire.BlockedSkill{{Skill: "3", Needs: []wire.NeededSkill{{Skill: "2", Mastery: &half}, {Skill: "x"}}}}
	if d := cmp.Diff(want, r.Blocked); d != "" || r.Considered != 1 {
		t.Errorf("%d questions considered, blocked: %s", r.Considered, d)
	}
}

// Some kinds of model predict P(correct) even for skills that they do not know. The response still lists such skills as
// unknown, because their names may be misspelt.
func TestNext_ListsUnknownSkillsFromAllRequestFields(t *testing.T) {
	body := `{"skills":["1","sest",2.0],"after":{"2.0":["1","mpas"],"stes":["1"]}}`
	query := targetQuery(t, body)
	if d := cmp.Diff([]wire.Question{{Skill: "1"}, {Skill: "sest"}, {Skill: "2"}, {Skill: "1"}, {Skill: "mpas"}, {Skill: "stes"}}, query.Questions()); d != "" {
		t.Fatal(d)
	}
	r := query.Choose("ann", studentWith(), advice.Predictions{P: []float64{0.2, 0.75, 0.3, 0.2, 0.9, 0.5}, Unknown: []int{1, 4, 5}}, time.Time{})
	if d := cmp.Diff([]string{"sest", "mpas", "stes"}, r.Unknown); d != "" || r.Next.Skill != "sest" {
		t.Errorf("%+v %s", r, d)
	}
}

func TestParseNext_ErrorNamesInvalidField(t *testing.T) {
	o := newFakeCluster(t, "")
	for body, want := range map[string]string{
		``:              "the body",
		`[]`:            "the body must be a request",
		`{}`:            "specify the candidate questions",
		`{"skills":[]}`: "specify the candidate questions",
		`{"skills":["1"],"items":[{"item":"a","skill":"1"}]}`: "specify the candidate questions",
		`{"skills":"1"}`:                                               "skills is a string, but must be a list",
		`{"skills":["1"],"max_consecutive":[]}`:                        "max_consecutive is an array, but must be a whole number",
		`{"skills":["1",""]}`:                                          "skills[1] is empty",
		`{"items":[{"item":"a"}]}`:                                     "items[0].skill is empty",
		`{"items":[{"item":"a","skills":["1",""]}]}`:                   "items[0].skills[1] is empty",
		`{"items":[{"item":"a","skill":"3","skills":[1,2]}]}`:          "items[0] has both skill and skills",
		`{"skills":["1"],"ordered":"yes"}`:                             "ordered is a string, but must be true or false",
		`{"skills":["1"],"target":1.5}`:                                "target is 1.5",
		`{"skills":["1"],"target":"high"}`:                             "target is a string, but must be a number",
		`{"skills":["1"],"mastered":-1}`:                               "mastered is -1",
		`{"items":[{"item":"p","skill":"1","options":2}]}`:             "in an item: item, skill, skills",
		`{"items":[{"item":"p","skill":["1","2"]}]}`:                   "items.0.skill is a list",
		`{"skills":["1"],"goal":1}`:                                    "goal is unknown; known: skills",
		`{"skills":["1"]} {}`:                                          "extra data",
		`{"skills":["1"],"after":{"1":[""]}}`:                          "a skill in after",
		`{"skills":["1"` + strings.Repeat(`,"1"`, maxQuestions) + `]}`: "1001 candidate questions",
	} {
		status, text, _ := o.send("/v1/students/ann/next", body)
		if status != http.StatusBadRequest || !strings.Contains(text, want) || strings.Contains(text, "ann") {
			t.Errorf("%.60s: %d %q, want %q", body, status, text, want)
		}
	}
	f := newFake(t)
	o.deploy(deployed(trafficRoutes(100), []*fake{f}))
	f.kill()
	if status, text, _ := o.send("/v1/students/ann/next", `{"skills":["1"]}`); status != http.StatusServiceUnavailable {
		t.Errorf("%d %s", status, text)
	}
}

// readAs sends a GET request and decodes the JSON response.
func readAs[T any](t *testing.T, o *fakeCluster, path string) (v T) {
	t.Helper()
	status, text, _ := o.get(path)
	if err := json.Unmarshal([]byte(text), &v); err != nil || status != http.StatusOK {
		t.Fatalf("%s: %d %s", path, status, text)
	}
	return v
}

// Every page of a student's view has the same predictions as the response to the last attempt. Reading does not change
// the state.
func TestView_ReturnsLatestPredictionsWithoutChangingState(t *testing.T) {
	o := newFakeCluster(t, "")
	if v := readAs[wire.StudentView](t, o, "/v1/students/ann"); v.Answers != 0 || v.History == nil || v.Model != nil || !strings.Contains(v.Why, "no model") {
		t.Errorf("before the first answer: %+v", v)
	}
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	var last wire.AttemptsReply
	for k := range 7 {
		_, last = o.attempt("ann", fmt.Sprint(k), fmt.Sprint("s", 1+k%2), k%3 == 0)
		if k == 3 {
			if err := o.Attempts.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	index := o.State.Read().Index()
	var places []uint64
	for before := uint64(7); before > 0; {
		v := readAs[wire.StudentView](t, o, fmt.Sprintf("/v1/students/ann?limit=3&before=%d", before))
		if d := cmp.Diff(last.P, v.P); d != "" || v.Answers != 7 || *v.Next != *last.Next || *v.Model != *last.Model {
			t.Fatalf("%+v %s", v, d)
		}
		for _, a := range v.History {
			places = append(places, a.At)
			if a.Skill != fmt.Sprint("s", 1+a.At%2) || a.Correct != (a.At%3 == 0) || a.Time == 0 || a.P == nil != (a.At%fakeWindow == 0) {
				t.Errorf("%+v", a)
			}
		}
		before = v.Older
	}
	if d := cmp.Diff([]uint64{6, 5, 4, 3, 2, 1, 0}, places); d != "" || o.State.Read().Index() != index {
		t.Error(d)
	}
	status, text, _ := o.send("/v1/students/ann/next", `{"skills":["s1","s2","odd"]}`)
	var next wire.NextReply
	if err := json.Unmarshal([]byte(text), &next); err != nil || status != http.StatusOK || next.Next.P != last.P[next.Next.Skill] || next.Unknown[0] != "odd" {
		t.Errorf("%d %s", status, text)
	}
	for _, query := range []string{"limit=0", "limit=-1", "limit=x", "before=-1"} {
		if status, text, _ := o.get("/v1/students/ann?" + query); status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", query, status, text)
		}
	}
}

// A student who always answers correctly is asked every question before any question repeats. Another student is asked
// the questions in a different order. A repeated request returns the same question.
func TestNext_AsksEveryQuestionBeforeRepeating(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	var items []string
	for k := range 10 {
		items = append(items, fmt.Sprintf(`{"item":"q%d","skill":"s1"}`, k))
	}
	ask := func(student string) string {
		status, text, _ := o.send("/v1/students/"+student+"/next", `{"items":[`+strings.Join(items, ",")+`]}`)
		var r wire.NextReply
		if err := json.Unmarshal([]byte(text), &r); err != nil || status != http.StatusOK || r.Next == nil {
			t.Fatalf("%d %s", status, text)
		}
		return r.Next.Item
	}
	orders := map[string][]string{}
	for _, student := range []string{"ann", "bob"} {
		for k := range 3 * len(items) {
			item := ask(student)
			if again := ask(student); again != item {
				t.Errorf("%s is asked %s, and %s when the request is sent again", student, item, again)
			}
			left := len(items) - 1
			if k >= len(items) {
				left = len(items) / 2 // every question is recent now, so only the newer half is excluded
			}
			before := orders[student]
			if slices.Contains(before[len(before)-min(len(before), left):], item) {
				t.Errorf("%s is asked %s again after %v", student, item, before)
			}
			orders[student] = append(before, item)
			o.answer(student, fmt.Sprintf(`{"id":"%d","item":%q,"skill":"s1","correct":true}`, k, item))
		}
	}
	if slices.Equal(orders["ann"], orders["bob"]) {
		t.Error("neighbours are asked the same questions in the same order")
	}
}

// The fast scanner and the standard JSON decoder produce the same request.
func TestDecodeNext_FastScannerMatchesStandardDecoder(t *testing.T) {
	t.Parallel()
	want := wire.NextRequest{Items: []wire.Question{{Item: "7", Skill: "é"}, {Item: "1.5", Skill: "b"}}, Target: 0.5}
	for _, items := range []string{
		`[{"item":7,"skill":"é"},{"skill":"b","item":"1.5"}]`,
		`[{"item":"7","skill":"\u00e9"},{"Skill":"b","item":1.5}]`,
	} {
		got, err := decodeNext([]byte(`{"items":` + items + strings.Repeat(" ", 5000) + `,"target":0.5}`))
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s: %v %s", items, err, d)
		}
	}
}
