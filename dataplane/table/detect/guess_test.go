package detect_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/tabletest"
)

func TestGuessColumns_RecognisesKnownExportFormats(t *testing.T) {
	t.Parallel()
	const (
		at        = "2026-05-04T10:00:00Z"
		statement = `{"id":"1","actor":{"account":{"name":"ann"}},"verb":{"id":"answered"},"object":{"id":"q1"},"timestamp":"` + at + `"`
		event     = `{"@context":"c","id":"1","eventTime":"` + at + `","actor":{"id":"grader"},`
		viewed    = event + `"action":"Viewed","object":{"id":"page"}}`
		graded    = event + `"action":"Graded","generated":{"scoreGiven":2,"maxScore":2},"object":`
	)
	for name, c := range map[string]struct{ text, want string }{
		"steps": {
			"Row\tAnon Student Id\tProblem Name\tStep Name\tFirst Transaction Time\tFirst Attempt\tKC (Single-KC)\tKC (M2)\n1\tann\tp\ts\t" + at + "\tcorrect\tall\ta~~b\n",
			"ann|p / s|a|true ann|p / s|b|true",
		},
		"KDD Cup": {
			"Anon Student Id\tProblem Name\tStep Name\tStep Start Time\tCorrect First Attempt\tKC(SubSkills)\nann\tp\ts\t" + at + "\t0\ta\n", "ann|p / s|a|false",
		},
		"xAPI": {`{"statements":[` + statement + "}," + statement + `,"result":{"success":true}}]}`, "ann|q1|q1|true"},
		"xAPI with a skill": {
			statement + `,"result":{"score":{"raw":0,"max":4}},"context":{"extensions":{"https://x.org/skill":"add"}}}`, "ann|q1|add|false",
		},
		"Caliper envelope": {`{"sensor":"s","data":[` + viewed + "," + graded + `{"assignee":{"id":"ann"},"assignable":{"id":"q1"}}}]}`, "ann|q1|q1|true"},
		"Caliper lines":    {viewed + "\n" + graded + `{"assignee":"ann","assignable":"q1"}}`, "ann|q1|q1|true"},
	} {
		f := tabletest.TextFile("log", c.text)
		header, err := decode.Header(t.Context(), f)
		if err != nil {
			t.Fatal(name, err)
		}
		answers, err := tabletest.ScanAnswers(t, f, detect.GuessColumns(header))
		if got := strings.ReplaceAll(strings.Join(answers, " "), "|2026-05-04 10:00", ""); got != c.want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestGuessOtherColumns_KeepsACompleteMapping(t *testing.T) {
	t.Parallel()
	want := tabletest.ColumnsOf("actor.mbox", "", "object.id", "result.success", "timestamp")
	header := []string{"id", "actor", "actor.mbox", "verb.id", "object.id", "result", "result.success", "timestamp"}
	got := detect.GuessOtherColumns(header, func(c *settings.Columns) {
		c.Student, c.Skill, c.Correct.Column = want.Student, want.Skill, want.Correct.Column
	})
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestAreNames_AllowsDigitsInNames(t *testing.T) {
	t.Parallel()
	for row, want := range map[string]bool{
		"Anon Student Id,Time,KC (Model2),2024": true, "pupil,level2,correct,time": true, "who,what,part2,when": true,
		"ann,q1,add,correct": false, "ann,add,x,2026-05-04": false, "s1,q1,add,B": false, "ann@x.org,add,B": false, "student,add,1": false,
		"ann@x.org,student,question,add,1": false, "ann,student,question,2026-03-01": false, "@timestamp,student,question": true,
	} {
		if got := detect.AreNames(strings.Split(row, ",")); got != want {
			t.Errorf("%s: got %t, want %t", row, got, want)
		}
	}
}

func TestMaximumColumn_SkipsQuestionsWithoutPoints(t *testing.T) {
	t.Parallel()
	header := []string{"u", "k", "t", "ok", "Auto Score", "Possible Points"}
	if got := detect.MaximumColumn("ok", header); got != "" {
		t.Errorf("got %q for a column without points, want no maximum", got)
	}
	log := strings.Join(header, ",") + "\nann,a,2026-03-16 09:00,0,0,0\nann,b,2026-03-16 09:01,1,5,5\n"
	got, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", log), tabletest.ColumnsOf("u", "", "k", "Auto Score + "+detect.MaximumColumn("Auto Score", header), "t"))
	if d := cmp.Diff([]string{"ann||b|true|2026-03-16 09:01"}, got); err != nil || d != "" {
		t.Errorf("error %v, difference (-want +got):\n%s", err, d)
	}
}
