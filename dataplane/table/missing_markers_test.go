package table_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// gapReading is the result of reading a log.
type gapReading struct {
	Answers  []bool
	Rows     int64
	Rejected int
}

// readWithGaps reads a log after replacing each _ with marker.
func readWithGaps(t *testing.T, text, marker string, c settings.Columns, rules schema.Rules) (got gapReading) {
	t.Helper()
	r := &table.Reader{Mapper: table.NewMapper(c, mask.New(nil), table.Bounds{})}
	r.Rules = rules
	r.Sequences = strings.HasPrefix(text, "sequence,")
	r.Emit = func(e dataplane.Event) error {
		got.Answers = append(got.Answers, e.Correct)
		return nil
	}
	r.Reject = func(lake.Reject) error {
		got.Rejected++
		return nil
	}
	f := tabletest.TextFile("log.csv", strings.ReplaceAll(text, "_", marker))
	f.Rules = rules
	if err := table.ScanFile(t.Context(), f, r); err != nil {
		t.Fatalf("with the marker %q: %v", marker, err)
	}
	got.Rows = r.Stats.Rows
	return got
}

func TestScanFile_ReadsMarkersLikeEmptyCells(t *testing.T) {
	t.Parallel()
	const log = "user,skill,right,max,at,day,id\nu1,a,1,1,10:00,2026-01-01,x\n"
	plain := tabletest.ColumnsOf("user", "", "skill", "right", "day")
	points := tabletest.ColumnsOf("user", "", "skill", "right + max", "day")
	points.Correct.Drop = []string{""}
	clock := tabletest.ColumnsOf("user", "", "skill", "right", "day + at")
	either := tabletest.ColumnsOf("user || id", "", "skill", "right", "day")
	wide := tabletest.ColumnsOf("user", settings.QuestionColumn, settings.QuestionColumn, settings.ScoreColumn, "$row")
	lists := tabletest.ColumnsOf("sequence", "item", "skill", "right", "$row")
	for name, test := range map[string]struct {
		text    string
		columns settings.Columns
	}{
		"points":              {log + "u2,a,_,5,10:00,2026-01-01,x\n", points},
		"points and maximum":  {log + "u2,a,_,_,10:00,2026-01-01,x\n", points},
		"time of day":         {log + "u2,a,1,1,_,2026-01-01,x\n", clock},
		"alternative":         {log + "_,a,1,1,10:00,2026-01-01,x\n", either},
		"blank row":           {log + "_,_,_,_,_,_,_\n", plain},
		"row of totals":       {"user,skill,right,day\nann,a,1,1\nTotal,a,1,_\n", plain},
		"wide averages":       {"name,user,Q1,Q2\nAnn,u1,1,0\nAverage,_,1,0\n", wide},
		"wide score":          {"user,Q1 (100 pts),Q2 (100 pts)\nu1,100,_\n", wide},
		"wide response":       {"user,Response 1,Right answer 1,Response 2,Right answer 2\nu1,a,a,_,b\nu2,_,_,b,b\n", wide},
		"sequence of no item": {"sequence,item,skill,right\nu1,_,\"a,b\",\"1,0\"\n", lists},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := readWithGaps(t, test.text, "", test.columns, schema.NewestRules)
			if len(want.Answers) == 0 {
				t.Fatal("the log with empty cells has no answers")
			}
			for marker, listed := range map[string][]string{"NA": nil, "N/A": nil, "?": {"?"}, "99": {"99"}} {
				c := test.columns
				c.Missing = listed
				if name == "wide response" && marker == "N/A" { // a real response, unless the job lists it
					c.Missing = []string{marker}
				}
				if d := cmp.Diff(want, readWithGaps(t, test.text, marker, c, schema.NewestRules)); d != "" {
					t.Errorf("%q is not read like an empty cell (-empty +marker):\n%s", marker, d)
				}
			}
			earlier := readWithGaps(t, test.text, "NA", test.columns, schema.StrictRules)
			knewNA := name == "alternative"
			if cmp.Equal(earlier, want) != knewNA {
				t.Errorf("the earlier rules give %+v, want their own result for NA", earlier)
			}
		})
	}
}

func TestScanFile_KeepsMarkersThatTheJobNames(t *testing.T) {
	t.Parallel()
	wide := tabletest.ColumnsOf("user", settings.QuestionColumn, settings.QuestionColumn, settings.ScoreColumn, "$row")
	asText := wide
	asText.Missing = []string{""}
	asWrong := wide
	asWrong.Correct = settings.Correct{Column: settings.ScoreColumn, Right: "ok", Wrong: "NA"}
	dropped := tabletest.ColumnsOf("user", "", "skill", "points + max", "$row")
	dropped.Correct.Drop = []string{"NA / NA"}
	for name, test := range map[string]struct {
		text    string
		columns settings.Columns
		want    []bool
	}{
		"response":      {"user,Response 1,Right answer 1,Response 2,Right answer 2\nu1,_,_,_,b\n", asText, []bool{true, false}},
		"wrong answer":  {"user,Q1,Q2\nu1,ok,_\n", asWrong, []bool{true, false}},
		"dropped score": {"user,skill,points,max\nu1,a,2,2\nu1,a,_,_\n", dropped, []bool{true}},
	} {
		got := readWithGaps(t, test.text, "NA", test.columns, schema.NewestRules)
		if d := cmp.Diff(gapReading{Answers: test.want, Rows: 2}, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}

func TestScanFile_KeepsResponsesThatLookLikeMarkers(t *testing.T) {
	t.Parallel()
	wide := tabletest.ColumnsOf("user", settings.QuestionColumn, settings.QuestionColumn, settings.ScoreColumn, "$row")
	for _, response := range []string{"None", "null", "NaN", "N/A"} {
		got := readWithGaps(t, "user,Response 1,Right answer 1,Response 2,Right answer 2\nu1,_,_,_,b\n", response, wide, schema.NewestRules)
		if d := cmp.Diff([]bool{true, false}, got.Answers); d != "" {
			t.Errorf("answers with the response %s (-want +got):\n%s", response, d)
		}
	}
}

func TestScanFile_KeepsStudentsApartBesideMarkers(t *testing.T) {
	t.Parallel()
	either := tabletest.ColumnsOf("mail || user", "", "skill", "right", "$row")
	either.Missing = []string{""}
	numbered := tabletest.ColumnsOf("$row", settings.QuestionColumn, settings.QuestionColumn, settings.ScoreColumn, "$row")
	numbered.Correct.Drop = []string{""}
	for text, test := range map[string]struct {
		columns settings.Columns
		want    []string
	}{
		"mail,user,skill,right\nNA,ann,a,1\nNA,bo,a,1\n": {either, []string{"ann", "bo"}},
		"Q1,Q2\n1,NA\nNA,NA\n0,NA\n":                     {numbered, []string{"1", "3"}},
	} {
		masker := mask.New(nil)
		r := &table.Reader{Mapper: table.NewMapper(test.columns, masker, table.Bounds{})}
		r.Rules = schema.NewestRules
		var got []dataplane.Event
		r.Emit = func(e dataplane.Event) error {
			got = append(got, e)
			return nil
		}
		f := tabletest.TextFile("log.csv", text)
		f.Rules = schema.NewestRules
		if err := table.ScanFile(t.Context(), f, r); err != nil || len(got) != len(test.want) {
			t.Fatalf("%q: got %d events and the error %v, want %d events", text, len(got), err, len(test.want))
		}
		for k, id := range test.want {
			if got[k].Student != masker.Mask(id) {
				t.Errorf("%q: event %d does not belong to student %s", text, k, id)
			}
		}
	}
}

func TestStudentSearch_FindsTheAlternativeOfBothRules(t *testing.T) {
	t.Parallel()
	search := table.StudentSearch{Columns: tabletest.ColumnsOf("mail || user", "", "skill", "right", "$row")}
	search.Columns.Missing = []string{"?"}
	f := tabletest.TextFile("log.csv", "mail,user,skill,right\n?,ann,a,1\nNA,bo,a,1\n")
	found := map[string]bool{}
	if err := search.Run(t.Context(), f, func(id string, _ table.IDSource) { found[id] = true }); err != nil {
		t.Fatal(err)
	}
	if !found["ann"] || !found["bo"] {
		t.Errorf("found %v, want ann and bo", found)
	}
}

func TestBindRecords_UsesTheJobsMissingValues(t *testing.T) {
	t.Parallel()
	names := [schema.NumFields]string{schema.FieldCorrect: "points + max"}
	for rules, want := range map[schema.Rules]string{schema.MarkerRules: " / 5", schema.StrictRules: "? / 5"} {
		m, err := decode.BindRecords(nil, names, decode.RecordRules{Rules: rules, Missing: []string{"?"}},
			func(schema.Field, string) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		var v schema.Values
		m.Values([]string{"?", "5"}, &v)
		if got := v[schema.FieldCorrect]; got != want {
			t.Errorf("rules %d: answer = %q, want %q", rules, got, want)
		}
	}
}

func TestScanFile_RejectsInfinitePoints(t *testing.T) {
	t.Parallel()
	c := tabletest.ColumnsOf("user", "", "skill", "points + max", "$row")
	c.Correct.Threshold = 0.5
	for rules, want := range map[schema.Rules]int{schema.MarkerRules: 1, schema.StrictRules: 0} {
		if got := readWithGaps(t, "user,skill,points,max\nu1,a,_,5\n", "Inf", c, rules); got.Rejected != want {
			t.Errorf("rules %d: rejected rows = %d, want %d", rules, got.Rejected, want)
		}
	}
}
