package table_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

func scanVerdicts(t *testing.T, correct settings.Correct, rows string) ([]string, error) {
	t.Helper()
	columns := tabletest.ColumnsOf("user", "", "skill", "", "at")
	columns.Correct = correct
	return tabletest.ScanAnswers(t, tabletest.TextFile("log.csv", "user,skill,verdict,at\n"+rows), columns)
}

func judgeVerdicts() settings.Correct {
	return settings.Correct{Column: "verdict", Right: "Accepted", Wrong: "Wrong Answer", AlsoWrong: []string{"Time Limit", "NA"}}
}

func TestMapper_CountsEachListedVerdictAsWrong(t *testing.T) {
	t.Parallel()
	const rows = "ann,a,Accepted,1\nann,b,Wrong Answer,2\nann,c,Time Limit,3\nann,d,TIME LIMIT,4\nann,e,NA,5\nann,f,Pending,6\n"
	got, err := scanVerdicts(t, judgeVerdicts(), rows)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"ann||a|true|-", "ann||b|false|-", "ann||c|false|-", "ann||d|false|-", "ann||e|false|-"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("answers (-want +got):\n%s", diff)
	}
}

func TestMapper_RejectsUnlistedVerdicts(t *testing.T) {
	t.Parallel()
	_, err := scanVerdicts(t, judgeVerdicts(), "ann,a,In queue,1\n")
	logtest.MustFail(t, err, "row 2", `"In queue"`, `"Time Limit"`, "data.columns.correct.wrong", "data.columns.correct.drop")

	_, err = scanVerdicts(t, judgeVerdicts(), "ann,a,,1\n")
	logtest.MustFail(t, err, "row 2", "the answer is empty")

	_, err = scanVerdicts(t, settings.Correct{Column: "verdict"}, "ann,a,Time Limit,1\n")
	logtest.MustFail(t, err, "row 2", "data.columns.correct.wrong")
}

func TestMapper_NeedsExactVerdictIfOnlyCaseDiffers(t *testing.T) {
	t.Parallel()
	correct := settings.Correct{Column: "verdict", Right: "OK", Wrong: "bad", AlsoWrong: []string{"ok"}}
	got, err := scanVerdicts(t, correct, "ann,a,OK,1\nann,b,ok,2\nann,c,Ok,3\n")
	logtest.MustFail(t, err, "row 4")
	if diff := cmp.Diff([]string{"ann||a|true|-", "ann||b|false|-"}, got); diff != "" {
		t.Errorf("answers (-want +got):\n%s", diff)
	}
}
