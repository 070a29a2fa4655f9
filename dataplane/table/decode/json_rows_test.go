package decode_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

const (
	annRow  = `{"user":"ann","hints":[{"user":"x"}],"skill":"a]\"}","correct":1,"time":"01/02/2026"}`
	boRow   = `{"user":"bo","hints":[],"skill":"b","correct":0,"time":"13/02/2026"}`
	rowList = "[" + annRow + "," + boRow + "]"
)

func TestJSON_FindsRowsInEachSupportedStructure(t *testing.T) {
	t.Parallel()
	large := `"` + strings.Repeat("x", dataplane.MaxLine) + `"`
	nested := `{"user":"admin","result":"ok","links":[{"rel":"next"}],"ids":[1,2],"data":{"errors":[],"items":` + rowList + `},"more":""}`
	want := []string{`ann||a]"}|true|2026-02-01 00:00`, "bo||b|false|2026-02-13 00:00"}
	for name, text := range map[string]string{
		"one line":           `{"statements":` + rowList + `}`,
		"nested":             nested + "\n",
		"indented":           indent(t, nested),
		"a line for each":    "{\"data\": [\r\n" + annRow + ",\r\n" + boRow + "\r\n]}\r\n",
		"after large values": `{"logo":` + large + `,"mean":NaN,"data":` + rowList + `,"notes":[` + large + `]}`,
		"pages":              `{"data":[` + annRow + "]}\n" + `{"data":[` + boRow + "]}\n" + `{"data":[]}`,
		"a list of pages":    `[{"page":1,"data":[` + annRow + `]}, {"page":2,"data":[` + boRow + "]}]",
		"a list":             rowList,
		"JSON Lines":         annRow + "\n" + boRow,
		"indented objects":   indent(t, annRow) + "\n" + indent(t, boRow),
	} {
		f := tabletest.TextFile("log.json", text)
		header, err := decode.Header(t.Context(), f)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		got, err := tabletest.ScanAnswers(t, f, detect.GuessColumns(header))
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s with the header %q: error %v, difference (-want +got):\n%s", name, header, err, d)
		}
	}
}

func TestJSON_ReportsSeveralCandidateListsAsAmbiguous(t *testing.T) {
	t.Parallel()
	c := tabletest.ColumnsOf("user", "", "skill", "correct", "time")
	f := tabletest.TextFile("log.json", `{"train":`+rowList+`,"test":[`+boRow+`]}`)
	_, err := tabletest.ScanAnswers(t, f, c)
	logtest.MustFail(t, err, "train, test", "train.user")
	c.Student = "test.user"
	if got, err := tabletest.ScanAnswers(t, f, c); err != nil || len(got) != 1 {
		t.Errorf("got %q and error %v, want the answer in the list test", got, err)
	}
	c.Student = "student"
	_, err = tabletest.ScanAnswers(t, tabletest.TextFile("log.json", `{"ann":`+rowList+`,"bo":`+rowList+`}`), c)
	if err == nil || strings.Contains(err.Error(), "ann") {
		t.Errorf("got error %v, want one without a student id", err)
	}
}

func TestJSON_ReportsTruncatedAndMalformedFiles(t *testing.T) {
	t.Parallel()
	c := tabletest.ColumnsOf("user", "", "skill", "correct", "time")
	c.TimeFormat = "dmy"
	for text, want := range map[string]string{
		`{"data":[` + annRow + "," + boRow + `,{"user`: "truncated",
		`{"data":` + rowList:                           "truncated",
		`{"data":[` + annRow + "," + boRow + boRow:     "not well formed",
		`{"data":` + rowList + "}\n" + `{"error":500}`: "lacks the list",
	} {
		_, err := tabletest.ScanAnswers(t, tabletest.TextFile("log.json", text), c)
		logtest.MustFail(t, err, want)
	}
	if got, err := tabletest.ScanAnswers(t, tabletest.TextFile("log.json", `{"statements":[],"more":""}`), c); err != nil || len(got) != 0 {
		t.Errorf("got %q and error %v for an empty list, want neither", got, err)
	}
	// A JSON Lines file with a truncated first line must not be read as a single object.
	for _, first := range []string{`{"user":"ann","hints":[`, `{"user":"ann","hints":[{"user":"x"}],"sk`} {
		r := &table.Reader{Mapper: table.NewMapper(c, mask.New(nil), table.Bounds{})}
		r.Emit, r.Reject = func(dataplane.Event) error { return nil }, func(lake.Reject) error { return nil }
		err := table.ScanFile(t.Context(), tabletest.TextFile("log.json", first+"\n"+annRow+"\n"+boRow), r)
		if err != nil || r.Stats.Kept != 2 || r.Stats.Rejected != 1 {
			t.Errorf("after %s: got %+v and error %v, want 2 answers and 1 rejected row", first, r.Stats, err)
		}
	}
}

func TestJSON_SuggestsInnerKeyOfMongoDBObjectID(t *testing.T) {
	t.Parallel()
	row := `{"user":{"$oid":"65"},"item":"i","skill":"k","right":true,"at":1,"id":1}`
	_, _, err := tabletest.ReadText(t, row, tabletest.Columns())
	if err == nil || !strings.Contains(err.Error(), "user.$oid") {
		t.Errorf("%v", err)
	}
	c := tabletest.Columns()
	c.Student = "user.$oid"
	if events, _, err := tabletest.ReadText(t, row, c); err != nil || len(events) != 1 {
		t.Errorf("%v, %v", events, err)
	}
	if c := detect.GuessColumns([]string{"student", "student.$oid", "skill", "correct", "at", "time"}); c.Student != "student.$oid" || c.Skill != "skill" {
		t.Errorf("%+v", c)
	}
}
