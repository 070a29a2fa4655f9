package table_test

import (
	"testing"

	"cohort/dataplane/table"
	"cohort/dataplane/table/tabletest"
)

func TestStudentSearch_FindsIDsInEveryEncoding(t *testing.T) {
	t.Parallel()
	const text = "user,skill,right,at\nNo\xebl,add,1,1\nDvo\xf8\xe1k,add,1,1\n\xf1\xf2,add,1,1\nann,\xe9,1,1\n"
	found := map[string]bool{}
	search := table.StudentSearch{Columns: tabletest.ColumnsOf("user", "", "skill", "right", "at")}
	err := search.Run(t.Context(), tabletest.TextFile("log", text), func(id string, from table.IDSource) {
		found[id] = from == table.FromColumn
	})
	if err != nil {
		t.Fatalf("error = %v, want none, so that an upload without the student is kept", err)
	}
	for id, want := range map[string]bool{"Noël": true, "Dvořák": true, "ст": true, "ann": true, "Noel": false, "12": false} {
		if found[id] != want {
			t.Errorf("found %q = %t, want %t", id, found[id], want)
		}
	}
}
