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

func TestWork_MatchesBetweenStudentAndClassResponses(t *testing.T) {
	o := newFakeCluster(t, "")
	o.deploy(deployed(trafficRoutes(100), []*fake{newFake(t)}))
	for k := range 12 {
		o.attempt("ann", fmt.Sprint(k), "s1", k == 0)
	}
	for period, counts := range map[string]wire.OutcomeCounts{"10": {Answers: 10}, "1995-01-01T00:00:00.000Z": {Answers: 12, Correct: 1}} {
		query := "?progress=true&fields=&work=" + period
		var class wire.StandingsReply
		status, text, _ := o.send("/v1/students/standing"+query, `{"students":["ann","new"]}`)
		if status != http.StatusOK || json.Unmarshal([]byte(text), &class) != nil {
			t.Fatal(text)
		}
		alone := readAs[wire.StudentView](t, o, "/v1/students/ann"+query).Work
		if len(alone.Milestones) != 2 {
			t.Errorf("got the milestones %+v, want the first and the last answer", alone.Milestones)
		}
		alone.Milestones = nil
		want := &wire.StudentWork{Total: counts, Latest: counts, Skills: map[string]wire.OutcomeCounts{"s1": counts}, NeedsHelp: []string{"s1"}}
		if d := cmp.Diff(want, alone) + cmp.Diff(want, class.Students[0].Work); d != "" {
			t.Errorf("%s (-want +got):\n%s", period, d)
		}
	}
	if got := readAs[wire.StudentView](t, o, "/v1/students/ann?progress=true").Work; got != nil {
		t.Errorf("without the parameter: got %+v, want no work", got)
	}
}

func TestWork_RejectsInvalidPeriod(t *testing.T) {
	o := newFakeCluster(t, "")
	for _, query := range []string{"work=10", "progress=true&work=0", "progress=true&work=-1", "progress=true&work=week"} {
		status, text, _ := o.send("/v1/students/standing?"+query, `{"students":["ann"]}`)
		if status != http.StatusBadRequest || !strings.Contains(text, "work") {
			t.Errorf("%s: got %d %s, want 400 and the parameter's name", query, status, text)
		}
	}
}
