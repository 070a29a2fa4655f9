package table_test

import (
	"slices"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestTolerate_KeepsRowsWithInvalidOptionalValues(t *testing.T) {
	const log = "user,item,skill,right,at,ms,n,rev\n" +
		"ann,q,a,1,soon,5,1,1\nann,q,b,1,2,slow,1,1\nann,q,c,1,3,5,last,1\nann,q,d,1,4,5,1,new\n,q,e,1,5,5,1,1\nann,q,f,,6,5,1,1\n"
	c := tabletest.ColumnsOf("user", "item", "skill", "right", "at")
	c.Elapsed = "ms"
	c.Order = "n"
	c.Updated = "rev"
	var events []dataplane.Event
	var invalid []schema.Field
	r := tabletest.Collect(&events)
	r.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
	r.Tolerate = func(f schema.Field, _ *schema.Fault) { invalid = append(invalid, f) }
	if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", log), r); err != nil {
		t.Fatalf("ScanFile failed: %v", err)
	}
	if got, want := tabletest.DescribeSkills(events), `"a""b""c""d"`; got != want {
		t.Errorf("skills = %s, want %s", got, want)
	}
	if want := []schema.Field{schema.FieldTime, schema.FieldElapsed, schema.FieldOrder, schema.FieldUpdated}; !slices.Equal(invalid, want) {
		t.Errorf("invalid fields = %v, want %v", invalid, want)
	}
}
