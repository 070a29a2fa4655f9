package detect_test

import (
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
)

func TestDescribeUnmaskedStudent_FindsTheStudentInStoredColumns(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		columns settings.Columns
		want    string // the keys in the warning; empty if there is none
	}{
		"in the ID":      {settings.Columns{Student: "user_id", ID: "id + user_id"}, "data.columns.id,"},
		"other spelling": {settings.Columns{Student: "user_id", Together: "User ID + quiz"}, "data.columns.together,"},
		"two fields": {
			settings.Columns{Student: "user", Item: "user", Groups: []string{"user"}}, "data.columns.item and data.columns.groups,",
		},
		"whole expression": {settings.Columns{Student: "school + user", ID: "user + school + id"}, "data.columns.id,"},
		"only the school":  {settings.Columns{Student: "school + user", Groups: []string{"school"}}, ""},
		"row numbers":      {settings.Columns{Student: "$row", ID: "$row"}, ""},
		"separate columns": {settings.Columns{Student: "user_id", ID: "id"}, ""},
	} {
		got := detect.DescribeUnmaskedStudent(c.columns)
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: warning = %q, want the keys %q", name, got, c.want)
		}
	}
}
