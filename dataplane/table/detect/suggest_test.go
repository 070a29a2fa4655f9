package detect_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

func TestSuggestColumn_PrefersTheDetectedColumn(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ key, column, header, want string }{
		"detected":            {"columns.time", "order_id", "user_id,skill_id,correct,answered_at", "answered_at"},
		"despite a lookalike": {"columns.time", "order_id", "user_id,owner_id,correct,answered_at", "answered_at"},
		"two columns":         {"columns.time", "order_id", "user_id,date,time", "date + time"},
		"another field's":     {"columns.time", "order_id", "user_id,skill_id,correct", ""},
		"typo":                {"columns.skill", "skil_name", "user_id,skill_id,skill_name", "skill_name"},
		"nothing detected":    {"columns.student", "pupil_id", "pupil_no,skill_id", "pupil_no"},
		"other key":           {"data.lookup.on", "problem_no", "problem_id,skill_id", "problem_id"},
	} {
		want := ""
		if test.want != "" {
			want = fmt.Sprintf("; did you mean %q?", test.want)
		}
		if got := detect.SuggestColumn(test.key, test.column, strings.Split(test.header, ",")); got != want {
			t.Errorf("%s: suggestion = %q, want %q", name, got, want)
		}
	}
}

func TestFieldSuggester_FollowsEachRecordsKeys(t *testing.T) {
	t.Parallel()
	var suggester detect.FieldSuggester
	names := [schema.NumFields]string{schema.FieldTime: "order_id"}
	for _, key := range []string{"answered_at", "timestamp", "answered_at"} {
		fault := &schema.Fault{Column: "order_id", Missing: true}
		suggester.ImproveFault(fault, &names, []string{"user_id", key})
		if want := fmt.Sprintf(`no field "order_id"; did you mean %q?`, key); fault.Text != want {
			t.Errorf("text = %q, want %q", fault.Text, want)
		}
	}
}
