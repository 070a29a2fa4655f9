package decode_test

import (
	"cmp"
	"errors"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/tabletest"
)

func TestScanFile_IgnoresInvalidUTF8InUnmappedColumns(t *testing.T) {
	t.Parallel()
	const head, stray = "user,skill,right,at,comment\n", "\xe0\xe1\xe2\xe3\xe4\xe5\xe6"
	const object = `{"user":"ann","right":1,"at":1,"title":"é",`
	late := strings.Repeat("ann,add,1,1,fine\n", 100_000) + "ann,add,1,1," + stray + "\n"
	for name, c := range map[string]struct{ text, fault string }{
		"in a comment":         {head + "ann,add,1,1," + stray + "\n", ""},
		"in another name":      {"user,skill,right,at," + stray + "\nann,add,1,1,\n", ""},
		"in a comment of JSON": {object + `"skill":"add","comment":"` + stray + `"}`, ""},
		"in a skill of JSON":   {object + `"skill":"` + stray + `"}`, "UTF-8"},
		"in a skill":           {head + "ann," + stray + ",1,1,\n", "data.encoding"},
		"long after a skill":   {head + "ann,é,1,1,\n" + late, ""},
	} {
		_, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", c.text), tabletest.ColumnsOf("user", "", "skill", "right", "at"))
		if (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
			t.Errorf("%s: got the error %v, want %q", name, err, c.fault)
		}
	}
}

func TestScanFile_NeedsEncodingForMappedText(t *testing.T) {
	t.Parallel()
	const head = "user,skill,right,at\n"
	plain := tabletest.ColumnsOf("user", "", "skill", "right", "at")
	accented := tabletest.ColumnsOf("élève", "", "matière", "right", "at")
	grouped := plain
	grouped.Groups = []string{"école"}
	wide := tabletest.ColumnsOf("user", settings.QuestionColumn, settings.QuestionColumn, settings.ScoreColumn, "$row")
	for _, test := range []struct {
		name, text, encoding string
		columns              settings.Columns
	}{
		{name: "late row", text: head + strings.Repeat("ann,add,1,1\n", 5000) + "ann,g\xe9o,1,2\n", columns: plain},
		{name: "character across cells", text: head + "ann\xc3,\xa9s,1,1\n", columns: plain},
		{name: "group", text: "user,skill,right,at,\xe9cole\nann,add,1,1,a\n", columns: grouped},
		{name: "header", text: "\xe9l\xe8ve,mati\xe8re,right,at\nann,add,1,1\n", columns: accented},
		{name: "JSON value", text: "{\"user\":\"zo\xe9\",\"skill\":\"a\",\"right\":1,\"at\":1}", columns: plain},
		{name: "JSON key", text: "{\"user\":\"ann\",\"skill\":\"a\",\"right\":1,\"at\":1,\"\xe9cole\":\"a\"}", columns: grouped},
		{name: "wide JSON", text: "{\"user\":\"zo\xe9\",\"Q1\":1,\"Q2\":0}", columns: wide},
		{name: "question", text: "user,Q1 score,Q2 score,\xdcbung 3 score\nann,1,0,1\n", columns: wide},
		{
			name: "response", columns: wide,
			text: "user,Response 1,Right answer 1,Response 2,Right answer 2\nann,\xe9,\xe8,a,a\n",
		},
		{
			name: "second file", columns: accented,
			text: archiveOfPairs(t,
				"a.csv", "\ufeffélève,matière,right,at\nann,add,1,1\n", "b.csv", "\xe9l\xe8ve,mati\xe8re,right,at\nbo,add,1,1\n"),
		},
		{name: "UTF-16", text: strings.Join(strings.Split(head+"ann,add,1,1\n", ""), "\x00") + "\x00", encoding: "utf-16le", columns: plain},
	} {
		t.Run(test.name, func(t *testing.T) {
			scan := func(encoding string) error {
				file := tabletest.TextFile("log", test.text)
				file.Encoding = encoding
				return table.ScanFile(t.Context(), file, &table.Reader{
					Mapper: table.NewMapper(test.columns, mask.New(nil), table.Bounds{}),
					Emit:   func(dataplane.Event) error { return nil },
					Reject: func(row lake.Reject) error { return errors.New(row.Reason) },
				})
			}
			advised := cmp.Or(test.encoding, "windows-1252")
			err := scan("")
			if _, ok := errors.AsType[decode.EncodingError](err); !ok || !strings.Contains(err.Error(), advised) {
				t.Errorf("error = %v, want an EncodingError that suggests %s", err, advised)
			}
			if err := scan(advised); err != nil {
				t.Errorf("with %s: error = %v, want none", advised, err)
			}
		})
	}
}

func TestScan_SuggestsTheKeyOnlyIfItApplies(t *testing.T) {
	t.Parallel()
	const text = "user,town\nzo\xe9,Metz\n"
	list := tabletest.TextFile("list", text)
	list.FixedEncoding = true
	for _, test := range []struct {
		file    decode.File
		wantKey bool
	}{{tabletest.TextFile("plain", text), true}, {tabletest.TextFile("marked", "\ufeff"+text), false}, {list, false}} {
		err := table.ScanStudents(t.Context(), test.file, "user", func(string) error { return nil })
		if err == nil || strings.Contains(err.Error(), "data.encoding") != test.wantKey {
			t.Errorf("%s: error = %v, want one that names the key: %t", test.file.Name, err, test.wantKey)
		}
	}
}

func TestCheckGuess_RejectsOnlyNamesThatMatter(t *testing.T) {
	t.Parallel()
	for name, wantErr := range map[string]bool{"F\xe4higkeit": true, "R\xfcckmeldung": false, "Fähigkeit": false} {
		err := decode.CheckGuess(decode.File{}, []string{"student", "item", "correct", "time", name}, detect.GuessColumns)
		if got := err != nil; got != wantErr {
			t.Errorf("%q: error = %v, want an error: %t", name, err, wantErr)
		}
	}
}
