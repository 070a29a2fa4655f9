package table_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func newDetailMapper() *table.Mapper {
	c := tabletest.ColumnsOf("u", "", "k", "ok", "t")
	c.FirstTry = settings.FirstTry{Column: "new"}
	c.Options = settings.Options{Column: "n"}
	return table.NewMapper(c, mask.New(nil), table.Bounds{})
}

func TestScanFile_ReadsFirstTriesAndOptions(t *testing.T) {
	t.Parallel()
	const head = "u,k,ok,t,new,n\n"
	for text, want := range map[string]string{
		head + "a,s,1,1,1,2\na,s,1,2, Yes ,255.0\na,s,1,3,0,0\na,s,1,4,NA,\n":                       "true 2;true 255;false 0;false 0;",
		`{"u":"a","k":"s","ok":1,"t":1,"new":true,"n":3}` + "\n" + `{"u":"a","k":"s","ok":1,"t":2}`: "true 3;false 0;",
		head + `a,"s,s","1,0","1,2","1,0","4,5"` + "\n":                                             "true 4;false 5;",
		head + "a,s,1,1,2,4\n":    "data.columns.first_try",
		head + "a,s,1,1,1,1\n":    "data.columns.options",
		head + "a,s,1,1,1,256\n":  "data.columns.options",
		"u,k,ok,t,n\na,s,1,1,4\n": "no such column",
	} {
		var got strings.Builder
		r := &table.Reader{Mapper: newDetailMapper(), Emit: func(e dataplane.Event) error {
			fmt.Fprintf(&got, "%t %d;", e.FirstTry, e.Options)
			return nil
		}}
		r.Sequences = strings.Contains(text, "s,s")
		fmt.Fprint(&got, table.ScanFile(t.Context(), tabletest.TextFile("log", text), r))
		if !strings.Contains(got.String(), want) {
			t.Errorf("%s: got %s, want %s", text, &got, want)
		}
	}
}

func FuzzMapper_Details(f *testing.F) {
	for _, seed := range []string{"", "1", "4.0", "257", "-255", "true", "1e2", "\xff"} {
		f.Add("1", seed)
		f.Add(seed, "2")
	}
	f.Fuzz(func(t *testing.T, firstTry, options string) {
		e, _, fault := newDetailMapper().Event(&schema.Values{
			schema.FieldStudent: "a", schema.FieldSkill: "s", schema.FieldCorrect: "1", schema.FieldTime: "1",
			schema.FieldFirstTry: firstTry, schema.FieldOptions: options,
		})
		if fault == nil && e.Options == 1 {
			t.Errorf("%q: got one choice, want none or at least two", options)
		}
	})
}
