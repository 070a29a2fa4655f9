package decode_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

const rolesLog = "who,role,what,how,nth\nbo,tutor,sums,1,1\nann,learner,sums,0,2\n"

func TestMissingColumn_ListsTheRealHeader(t *testing.T) {
	t.Parallel()
	const roles = "The file has who, role, what, how, nth"
	columns := tabletest.ColumnsOf("learner", "question", "topic", "correct", "at")
	for name, c := range map[string]struct{ text, want string }{
		"role":               {rolesLog, roles},
		"workbook":           {mergedWorkbook(t, rolesLog, ""), roles},
		"title":              {"Report,,,,\nClass,seven,spring\n" + rolesLog, roles},
		"row without digits": {"who,role,what,how,nth\nann,learner,sums,correct,first\n", roles},
		"dated title":        {"Exported,2025-01-01,by,the,office\nwho,role,topic,how,nth\nann,tutor,sums,1,1\n", "The file has who, role"},
		"three names":        {"who,role,what,how,nth\nann,learner,question,correct,1\n", roles},
		"one real column":    {"learner,kind,what,how,nth\nann,question,topic,1,1\n", "The file has learner, kind"},
		"two header rows":    {"Who,Task,Area,Grade,Clock\nlearner,question,topic,how,nth\nann,q,sums,1,1\n", "The file has learner, question"},
		"no header":          {"bo,tutor,sums,1,1\nann,tutor,sums,yes,last\nann,learner,sums,0,2\n", "do not look like column names"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, _, err := tabletest.ReadText(t, c.text, columns)
			logtest.MustFail(t, err, c.want)
			if err != nil && strings.Contains(err.Error(), "ann") {
				t.Errorf("error = %q, want no student ID", err)
			}
		})
	}
}

func TestMissingColumn_ReportsTheItemOfAnOtherwiseCompleteHeader(t *testing.T) {
	t.Parallel()
	const text = "Person,Area,Grade,Clock,Other\nlearner,topic,correct,at,2nd try\nann,sums,1,1,0\n"
	_, _, err := tabletest.ReadText(t, text, tabletest.ColumnsOf("learner", "question", "topic", "correct", "at"))
	input, ok := errors.AsType[*dataplane.InputError](err)
	if !ok || !schema.IsMissingItem(input) {
		t.Errorf("error = %v, want an error about the item column", err)
	}
}

func TestInspect_DescribesTheRealHeader(t *testing.T) {
	t.Parallel()
	text := tabletest.TextFile("log.csv", rolesLog)
	book := tabletest.TextFile("log.xlsx", mergedWorkbook(t, rolesLog, ""))
	directory := decode.Directory{Files: []decode.File{text}}
	for _, file := range []decode.File{text, book, directory.File("logs")} {
		found, err := decode.Inspect(t.Context(), file, nil)
		if err != nil {
			t.Fatal(err)
		}
		const want = "The file has these columns: who, role, what, how, nth"
		if got := found.DescribeColumns(); got != want {
			t.Errorf("%s: description = %q, want %q", file.Name, got, want)
		}
	}
}

func TestMissingColumn_SuggestsTheDetectedColumn(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"user_id,skill_id,correct,answered_at\nann,add,1,1\n",
		`{"user_id":"ann","skill_id":"add","correct":1,"answered_at":1}`,
	} {
		err := tabletest.ScanError(t, []byte(text), tabletest.ColumnsOf("user_id", "", "skill_id", "correct", "order_id"))
		if want := `did you mean "answered_at"?`; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error = %v, want %q", text, err, want)
		}
	}
}
