package routes_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
)

func TestColumns_AreRecognizedByName(t *testing.T) {
	b := newBench(t)
	for header, want := range map[string]wire.ColumnsReply{
		`["Zeit", "Schüler", "note", "Thema", "richtig"]`: {Columns: settings.Columns{
			Student: "Schüler", Skill: "Thema", Correct: settings.Correct{Column: "richtig"}, Time: "Zeit",
		}},
		`["a", "b"]`: {},
		`["Email address", "Started on", "Q. 1 /1.00", "Q. 2 /1.00"]`: {Layout: jobfile.Wide, Columns: settings.Columns{
			Student: "Email address", Item: settings.QuestionColumn, Skill: settings.QuestionColumn,
			Correct: settings.Correct{Column: settings.ScoreColumn}, Time: "Started on",
		}},
	} {
		r, err := http.Post(b.url+"/v1/columns", "application/json", strings.NewReader(`{"header": `+header+`}`))
		if err != nil {
			t.Fatal(err)
		}
		var got wire.ColumnsReply
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil || r.StatusCode != http.StatusOK {
			t.Errorf("%s: status %d, %v", header, r.StatusCode, err)
		}
		_ = r.Body.Close() // the body was only read, so the error does not matter
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want, +got):\n%s", header, d)
		}
	}
}
