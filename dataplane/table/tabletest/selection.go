package tabletest

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// Selection holds the settings with which a test reads a log.
type Selection struct {
	Columns settings.Columns
	Filters []settings.Filter
	Lookup  string // the text of a file with the columns item and skill
	Rules   schema.Rules
}

// Expect reads the log in text and checks that its events equal want, each in the form "item skill correct". It returns
// the reader.
func (s Selection) Expect(t *testing.T, text string, want ...string) *table.Reader {
	t.Helper()
	var got []string
	r := &table.Reader{Mapper: table.NewMapper(s.Columns, mask.New(nil), table.Bounds{}), Emit: func(e dataplane.Event) error {
		got = append(got, fmt.Sprint(e.Item, " ", e.Skill, " ", e.Correct))
		return nil
	}}
	r.Rules = s.Rules
	r.SetFilters(s.Filters)
	if s.Lookup != "" {
		f := TextFile("items.csv", s.Lookup)
		f.Rules = s.Rules
		lookup, err := table.ReadLookup(t.Context(), f, settings.Lookup{Take: []string{"skill"}}, s.Columns)
		if err != nil {
			t.Fatal(err)
		}
		r.Lookup = lookup
	}

	scan := func(to *table.Reader) error { return table.ScanFile(t.Context(), TextFile("log", text), to) }
	if err := r.Resolve(scan); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	return r
}
