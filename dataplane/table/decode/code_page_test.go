package decode_test

import (
	"errors"
	"strings"
	"testing"
	"testing/iotest"

	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/tabletest"
)

func TestScanFile_RefusesUTF8UnderSingleByteEncoding(t *testing.T) {
	t.Parallel()
	const (
		head    = "user,skill,right,at\n"
		inUTF8  = "ann,Brüche,1,1\n"
		western = "ann,Br\xfcche,1,1\n"
		object  = `{"user":"ann","skill":"Brüche","right":1,"at":1}`
	)
	filler := strings.Repeat("ann,add,1,1\n", 100_000)
	for name, test := range map[string]struct {
		text, student, refused string
		isTrusted              bool
	}{
		"UTF-8":                {text: head + inUTF8, refused: "log"},
		"late accent":          {text: head + filler + inUTF8, refused: "log"},
		"header of a long log": {text: "élève,skill,right,at\n" + filler, student: "élève", refused: "log"},
		"JSON array":           {text: "[" + strings.Repeat(object+",", 30_000) + object + "]", refused: "log"},
		"second file":          {text: archiveOfPairs(t, "a.csv", head+western, "b.csv", head+inUTF8), refused: "log/b.csv"},
		"second header": {
			text:    archiveOfPairs(t, "a.csv", "\xe9l\xe8ve,skill,right,at\n"+western, "b.csv", "élève,x,y,z\nann,a,b,c\n"),
			student: "élève", refused: "log/b.csv",
		},
		"ASCII":                {text: head + "ann,add,1,1\n"},
		"code page":            {text: head + western},
		"valid at first":       {text: head + inUTF8 + filler + western},
		"accent in last byte":  {text: "user,right,at,skill\nann,1,1,ü\nann,1,2,caf\xe9"},
		"byte-order mark":      {text: "\ufeff" + head + inUTF8},
		"notes beside the log": {text: archiveOfPairs(t, "a.csv", head+western, "b.csv", "title,text\nBrüche,schön\n")},
		"accepted before":      {text: archiveOfPairs(t, "a.csv", head+inUTF8), isTrusted: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			columns := tabletest.ColumnsOf("user", "", "skill", "right", "at")
			if test.student != "" {
				columns.Student = test.student
			}
			f := tabletest.TextFile("log", test.text)
			f.Encoding = "windows-1252"
			f.TrustsEncoding = test.isTrusted
			_, err := tabletest.ScanAnswers(t, f, columns)
			if test.refused == "" {
				if err != nil {
					t.Fatalf("error = %v, want none", err)
				}
				return
			}
			refusal, ok := errors.AsType[decode.EncodingError](err)
			if !ok || refusal.File != test.refused {
				t.Fatalf("error = %v, want an EncodingError for %s", err, test.refused)
			}
			for _, advice := range []string{"byte-order mark", "remove data.encoding"} {
				if !strings.Contains(refusal.Text, advice) {
					t.Errorf("error = %v, want the advice %q", err, advice)
				}
			}
		})
	}
}

func TestHeader_RecognisesUTF8AcrossReads(t *testing.T) {
	t.Parallel()
	f := tabletest.File("log", iotest.OneByteReader(strings.NewReader("élève,数学,😀\n")))
	f.Encoding = "windows-1251"
	_, err := decode.Header(t.Context(), f)
	if _, ok := errors.AsType[decode.EncodingError](err); !ok {
		t.Errorf("error = %v, want an EncodingError", err)
	}
}

func TestStudentSearch_ReadsUTF8AsTheJobDid(t *testing.T) {
	t.Parallel()
	f := tabletest.TextFile("log", "user,skill,right,at\nzoë,add,1,1\n")
	f.Encoding = "windows-1252"
	found := map[string]table.IDSource{}
	search := table.StudentSearch{Columns: tabletest.ColumnsOf("user", "", "skill", "right", "at")}
	if err := search.Run(t.Context(), f, func(id string, from table.IDSource) { found[id] = from }); err != nil {
		t.Fatal(err)
	}
	if from, ok := found["zoÃ«"]; !ok || from != table.FromColumn {
		t.Errorf("found %v, want the misspelt ID from the student column", found)
	}
}
