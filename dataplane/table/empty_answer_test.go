package table_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

func TestMapper_CountsEmptyAnswerAsWrongOnlyIfDeclared(t *testing.T) {
	t.Parallel()
	file := tabletest.TextFile("log.csv", "user,skill,given,key,at\nann,a,x,x,1\nann,b,,x,2\nann,c,NA,x,3\nann,d,,,4\n")
	columns := tabletest.ColumnsOf("user", "", "skill", "given", "at")
	columns.Correct.Equals = "key"
	_, err := tabletest.ScanAnswers(t, file, columns)
	logtest.MustFail(t, err, "row 3", `wrong: ""`)

	columns.Correct.EmptyIsWrong = true
	got, err := tabletest.ScanAnswers(t, file, columns)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"ann||a|true|-", "ann||b|false|-", "ann||c|false|-"}, got); diff != "" {
		t.Errorf("answers (-want +got):\n%s", diff)
	}
}
