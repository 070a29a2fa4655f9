package gateway

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// learner sends one student's attempts and reads that student's knowledge state.
type learner struct {
	*fakeCluster
	draw  *rand.Rand
	given int
}

func newLearner(t *testing.T) *learner {
	t.Helper()
	seed := seedtest.Seed(t)
	return &learner{fakeCluster: newFakeCluster(t, t.TempDir()), draw: rand.New(rand.NewPCG(seed, 1))}
}

// drawAttempts returns a request body with n random attempts, backdated by hoursLate. Some skills and items are unknown
// to the models, and some answers are simultaneous.
func (l *learner) drawAttempts(n int, hoursLate int64) string {
	var all []string
	for range n {
		l.given++
		at := morning + int64(l.given-l.given%7/6)*60e6 - hoursLate*3600e6
		skill := l.draw.IntN(knownSkills + 2)
		if l.given%5 == 0 { // so that every seed gives answers with a prediction
			skill %= knownSkills
		}
		all = append(all, fmt.Sprintf(`{"id":"%d","skill":"%d","item":"q%d","correct":%t,"time_us":%d}`,
			l.given, skill, l.draw.IntN(14), l.draw.IntN(3) > 0, at))
	}
	return `{"attempts":[` + strings.Join(all, ",") + `]}`
}

// want200 sends a request and returns the response body. It fails the test unless a model handled the request.
func (l *learner) want200(method, path, body string) string {
	l.t.Helper()
	status, text, _ := l.sendAs(method, "/v1/students/ann"+path, body)
	if status != http.StatusOK || !strings.Contains(text, `"model":{`) {
		l.t.Errorf("%s: %d %.300s", path, status, text)
	}
	return text
}

func (l *learner) give(n int) { l.want200(http.MethodPost, "/attempts", l.drawAttempts(n, 0)) }

// future is the fixed date that the tests predict for, because predictions for the current time would vary between
// requests.
const future = "2999-01-01"

func (l *learner) view(query string) string {
	return l.want200(http.MethodGet, "?at="+future+query, "")
}

func (l *learner) next(needs string) string {
	return l.want200(http.MethodPost, "/next", `{"at":"`+future+`","after":{"1":[`+needs+`]},
		"items":[{"item":"q1","skill":"1"},{"item":"q2","skill":"2"},{"item":"q13","skill":"3"},{"item":"never","skill":"21"}]}`)
}

// Responses do not depend on what a replica has cached.
func TestStep_ResponsesDoNotDependOnReplicaCache(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l, reference := newLearner(t), newRealReplica(t, shape, forgetful)
			keeping := []*realReplica{newRealReplica(t, shape, current), newRealReplica(t, shape, current)}
			compare := func(what string, ask func() string) {
				t.Helper()
				l.use(keeping[l.draw.IntN(len(keeping))])
				got := ask()
				l.use(reference)
				if d := cmp.Diff(ask(), got); d != "" {
					t.Fatalf("%s after %d answers: %s", what, l.given, d)
				}
			}
			for round, n := range []int{1, 2, 55, 1, 1, 1, 20, 130, 1, 1, 745, 1, 1, 1, 30, 120, 1} {
				hoursLate := int64(0)
				if round == 6 || round == 9 {
					hoursLate = 1
				}
				body := l.drawAttempts(n, hoursLate)
				compare("attempts", func() string { return l.want200(http.MethodPost, "/attempts", body) })
				if round%3 == 0 {
					if err := l.Attempts.Seal(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				page := fmt.Sprintf("&limit=%d&before=%d", 1+l.draw.IntN(200), l.given-l.draw.IntN(min(l.given, 100)))
				needs := []string{``, `"4","20"`, `"2.0","5"`}[round%3]
				for range 4 { // repeat, so that the request is likely to reach a replica with cached state
					compare("the view", func() string { return l.view("") })
				}
				compare(page, func() string { return l.view(page) })
				compare("next after "+needs, func() string { return l.next(needs) })
			}
		})
	}
}

func TestStep_SendsOnlyUncachedAnswersToReplica(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l, r, other := newLearner(t), newRealReplica(t, shape, current), newRealReplica(t, shape, current)
			check := func(what string, steps, answers int) {
				t.Helper()
				if got := r.takeCounts(); got != [2]int{steps, answers} {
					t.Errorf("%s: %d requests with %d answers, want %d with %d", what, got[0], got[1], steps, answers)
				}
			}
			l.use(r)
			l.give(958)
			check("the history", 1, 958)
			for range 4 { // these answers cross the end of dkt's window and of rekt's memory
				l.give(1)
				check("an answer", 1, 1)
				l.view("&limit=100")
				l.next(`"2"`)
				check("reading", 2, 0)
			}

			l.use(other)
			l.give(3)
			l.use(r)
			l.view("")
			check("after answers that went to another replica", 2, 3)

			r.mu.Lock()
			r.before = func() { l.give(1) }
			r.mu.Unlock()
			if v := l.view(""); !strings.Contains(v, `"answers":966,`) {
				t.Errorf("a view that an answer overtakes: %.200s", v)
			}
			check("a view that an answer overtakes", 3, 1)
		})
	}
}

// A single page with thousands of answers has the same prediction for each answer as the earlier, shorter pages had.
func TestView_LargePageHasSamePredictionsAsSmallPages(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l := newLearner(t)
			l.use(newRealReplica(t, shape, current))
			var want []wire.StudentAnswer
			for range 3 {
				l.give(840)
				want = append(readAs[wire.StudentView](t, l.fakeCluster, "/v1/students/ann?limit=840").History, want...)
			}
			got := readAs[wire.StudentView](t, l.fakeCluster, fmt.Sprint("/v1/students/ann?limit=", maxHistory))
			if d := cmp.Diff(want, got.History); d != "" || got.Older != 0 {
				t.Errorf("older is %d: %.2000s", got.Older, d)
			}
			if !slices.ContainsFunc(got.History[2400:], func(a wire.StudentAnswer) bool { return a.P != nil }) {
				t.Error("the oldest answers have no p")
			}
		})
	}
}

// A replica may still cache the state of an erased student, but no response may reveal that state.
func TestView_DoesNotRevealCachedStateOfErasedStudent(t *testing.T) {
	for name, shape := range realShapes() {
		t.Run(name, func(t *testing.T) {
			l := newLearner(t)
			l.use(newRealReplica(t, shape, current))
			view, next := l.view(""), l.next(`"2"`)
			l.give(70)
			salt := []byte("salt")
			forget := wire.ForgetStudents{Students: []wire.ForgottenStudent{{Salt: salt, ID: wire.HashStudent(salt, "ann")}}}
			if out := must(l.propose(t.Context(), must(state.Envelope(wire.CmdForgetStudents, forget, "test", "")))); out.Code != wire.OK {
				t.Fatal(out)
			}
			if d := cmp.Diff([]string{view, next}, []string{l.view(""), l.next(`"2"`)}); d != "" {
				t.Error(d)
			}
		})
	}
}

func TestView_SendsAShortHistoryInOneStep(t *testing.T) {
	l, cold := newLearner(t), newRealReplica(t, realShapes()["rekt"], current)
	l.use(newRealReplica(t, realShapes()["rekt"], current))
	l.give(answersPage)
	l.use(cold)
	l.view("")
	if got, want := cold.takeCounts(), [2]int{1, answersPage}; got != want {
		t.Errorf("got %v steps and answers, want %v", got, want)
	}
}

func TestStep_SkipsPredictionsOfReplayedAnswers(t *testing.T) {
	for name, shape := range realShapes() {
		l := newLearner(t)
		l.use(newRealReplica(t, shape, current))
		l.give(57)
		l.use(newRealReplica(t, shape, current))
		history := must(l.historyOf(t.Context(), "m", "ann"))
		response := must(l.askModel(t.Context(), "m", history, func(*timeline) uint64 { return 55 }, stepQuery{}))
		if response.from != 55 || len(response.Before) != 2 {
			t.Errorf("%s: got %d predictions from position %d, want 2 from 55", name, len(response.Before), response.from)
		}
	}
}
