package table_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/tabletest"
)

func TestSkillNames_ComeFromAColumnOrALookupFile(t *testing.T) {
	t.Parallel()
	columns := plainColumns()
	columns.SkillName, columns.SkillSeparator = "topic", ";"
	for name, c := range map[string]struct{ log, lookup string }{
		"column": {"user,item,skill,topic,ok,at\nann,a,1,,1,1\nann,b,1.0;2,Sums;Ratios,0,2\nann,c,2,Other,1,1\n", ""},
		"lookup": {"user,item,skill,ok,at\nann,a,1,1,1\nann,b,3,0,2\n", "skill,topic\n1,Sums\n2,Ratios\n"},
	} {
		r := &table.Reader{Mapper: table.NewMapper(columns, mask.New(nil), table.Bounds{}), Emit: func(dataplane.Event) error { return nil }}
		var err error
		if c.lookup != "" {
			r.Lookup, err = table.ReadLookup(t.Context(), tabletest.TextFile("skills.csv", c.lookup), settings.Lookup{Take: []string{"topic"}}, columns)
		}
		if err == nil {
			err = table.ScanFile(t.Context(), tabletest.TextFile("log.csv", c.log), r)
		}
		e := lake.Extraction{SkillNames: r.SkillNames()}
		if got := e.SkillName("1+2+3"); err != nil || got != "Sums + Ratios + 3" || e.SkillName("3") != "" || r.Stats.Kept != r.Stats.Rows {
			t.Errorf("%s: got %q from %v, %v; want the names of skills 1 and 2, and all rows", name, got, e.SkillNames, err)
		}
	}
}

func TestSkillNames_ComeFromTheNewestAnswerInAnyRowOrder(t *testing.T) {
	t.Parallel()
	rows := []string{
		"ann,a,1,Draft,1,10,1", "bob,a,1.0, Sums ,1,30,1", "cem,a,1,Adding,1,20,1", "ann,b,1,,1,40,1", "ann,c,1,NA,1,50,1",
		"ann,d,2,Ratios,1,10,1", "ann,e,2,Typo,1,20,1", "ann,f,2,Ratios,1,30,1",
		"ann,g,3,Area,1,10,2", "ann,h,3,Squares,1,10,1",
		"ann,i,4,Lines,1,10,1", "bob,i,4,Angles,1,10,1",
	}
	want := map[string]string{"1": "Sums", "2": "Ratios", "3": "Area", "4": "Lines"}
	columns := plainColumns()
	columns.SkillName = "topic"
	columns.Order = "step"
	for turn := range 2 * len(rows) {
		rows = append(rows[1:], rows[0])
		if turn == len(rows) {
			slices.Reverse(rows)
		}
		// The fast path, which EmitColumns enables, skips the first rows of a file.
		log := "user,item,skill,topic,ok,at,step\n" + strings.Repeat("dan,z,1,Draft,1,1,1\n", 20_000) + strings.Join(rows, "\n") + "\n"
		for _, emit := range []func(*lake.EventColumns) error{nil, func(*lake.EventColumns) error { return nil }} {
			r := &table.Reader{
				Mapper: table.NewMapper(columns, mask.New(nil), table.Bounds{}), Emit: func(dataplane.Event) error { return nil }, EmitColumns: emit,
			}
			if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", log), r); err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(want, r.SkillNames()); d != "" {
				t.Fatalf("rows %q, fast path %t (-want +got):\n%s", rows, emit != nil, d)
			}
		}
	}
}

func TestNoteEarlierAnswer_MayBeCalledBeforeOrAfterTheRows(t *testing.T) {
	t.Parallel()
	const log = "user,item,skill,topic,ok,at\nann,a,1,Late,1,10\nann,b,2,Tied,1,20\nann,c,3,Newer,1,30\n"
	columns := plainColumns()
	columns.SkillName = "topic"
	var tied table.Position
	read := func(r *table.Reader) {
		r.Emit = func(e dataplane.Event) error {
			if e.Skill == "2" {
				tied = table.PositionOf(&e)
			}
			return nil
		}
		if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", log), r); err != nil {
			t.Fatal(err)
		}
	}
	note := func(r *table.Reader) {
		for _, skill := range []string{"1", "2", "3"} {
			r.NoteEarlierAnswer(skill, tied)
		}
	}
	want := map[string]string{"2": "Tied", "3": "Newer"}
	for k, steps := range [][]func(*table.Reader){{read, note}, {note, read}} {
		r := &table.Reader{Mapper: table.NewMapper(columns, mask.New(nil), table.Bounds{})}
		for _, step := range steps {
			step(r)
		}
		if diff := cmp.Diff(want, r.SkillNames()); diff != "" {
			t.Errorf("noted before the rows: %t (-want +got):\n%s", k == 1, diff)
		}
	}
}
