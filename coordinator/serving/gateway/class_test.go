package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// A request for a class returns the same results as separate requests for its students.
func TestStandings_MatchesIndividualStudentResponses(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t), newFake(t)}))
	var class wire.StandingsRequest
	for k := range 30 {
		student := fmt.Sprint("student ", k)
		class.Students = append(class.Students, student)
		for n := range k % 5 {
			o.attempt(student, fmt.Sprint(n), "s1", (k+n)%2 == 0)
		}
	}
	body, err := json.Marshal(class)
	if err != nil {
		t.Fatal(err)
	}
	status, text, _ := o.send("/v1/students/standing", string(body))
	var r wire.StandingsReply
	if err := json.Unmarshal([]byte(text), &r); err != nil || status != http.StatusOK || len(r.Students) != len(class.Students) {
		t.Fatalf("%d %s", status, text)
	}
	for k, got := range r.Students {
		v := readAs[wire.StudentView](t, o, strings.ReplaceAll("/v1/students/"+class.Students[k], " ", "%20"))
		want := wire.StudentStanding{Student: v.Student, Answers: v.Answers, Model: v.Model, P: v.P, Next: v.Next, Mastery: v.Mastery}
		if d := cmp.Diff(want, got); d != "" {
			t.Error(d)
		}
	}
	for body, want := range map[string]string{
		`{}`:                     "must have 1 to 100",
		`{"students":["a","a"]}`: "students[1] appears twice",
		`{"students":["a",""]}`:  "students[1] is empty",
		`{"students":"a"}`:       "students is a string",
		`{"students":["a"` + strings.Repeat(`,"b"`, maxClass) + `]}`: "101 ids",
	} {
		if status, text, _ := o.send("/v1/students/standing", body); status != http.StatusBadRequest || !strings.Contains(text, want) {
			t.Errorf("%.40s: %d %s, want %q", body, status, text, want)
		}
	}
}
