package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestDataImport_ChecksGuessesAgainstValues(t *testing.T) {
	t.Parallel()
	const head = "user,item,skill,correct,"
	const speeds = head + "time,finished\nann,a,s,1,31,2025-01-07 09:00\nann,b,s,0,8,2025-01-07 09:01\nann,c,s,0,15,2025-01-07 09:02\n"
	const sets = head + "date\nann,1,sets,1,2025-01-07\nann,2,sets,0,2025-01-07\nann,1,maps,0,2025-01-07\nann,2,maps,1,2025-01-07\n"
	const lists = "uid,questions,concepts,responses\nann,\"1,2,3\",\"7,7_8,8\",\"1,0,-1\"\nbo,2,7,1\n"
	for name, c := range map[string]struct{ text, flags, want, unwanted string }{
		"response times":   {speeds, "", "time: finished", ""},
		"time is given":    {speeds, "--time time", `unused column "finished"`, "time: finished"},
		"date and seconds": {head + "date,time\nann,a,s,1,2025-01-07,31\nann,b,s,0,2025-01-08,8\n", "", "time: date}", ""},
		"time of day":      {head + "day,time\nann,a,s,1,2025-01-07,09:00\nann,b,s,0,2025-01-08,08:00\n", "", "time: day + time", ""},
		"a real order":     {head + "time,day\nann,a,s,1,1,2025-01-07\nann,b,s,0,2,2025-01-08\n", "", `unused column "day"`, "time: day"},

		"numbers restart": {sets, "", "item: skill + item", "contradict"},
		"item is given":   {sets, "--item item", "2 rows contradict", "item: skill + item"},
		"a column of sets": {
			head + "date,homework\nann,1,s,1,2025-01-07,a\nann,2,s,0,2025-01-07,a\nann,1,s,0,2025-01-07,b\nann,2,s,0,2025-01-07,b\n",
			"", "item: homework + item", "",
		},
		"several skills": {head + "time\nann,1,s,1,1\nann,2,s,0,2\nann,1,t,1,1\nann,2,t,0,2\n", "", " 2 answers", "skill + item"},

		"answer ID":       {head + "time,Attempt ID\nann,a,s,1,1,71\nann,a,s,0,1,72\n", "", "id: Attempt ID", "order:"},
		"random ID":       {head + "time,answer_id\nann,a,s,1,1,f3\nann,b,s,0,1,c9\n", "", "order: $row, id: answer_id", ""},
		"attempt counter": {head + "time,attempt_id\nann,a,s,1,1,1\nann,a,s,0,2,2\nann,b,s,0,3,1\n", "", " 3 answers", "id:"},
		"row ID":          {head + "time,answer_id\nann,a,s,1,1,1\nann,a,t,1,1,2\nann,b,s,0,2,3\n", "", " 2 answers", "id:"},

		"lists":               {lists, "", " 3 answers", "7_8"},
		"lists with a time":   {"user,skill,correct,time\nann,\"a,b,a\",\"1,0,1\",\"1,2,3\"\n", "", "layout: sequences", ""},
		"Python lists":        {"user,skills,labels\nann,\"['a', 'b', 'a']\",\"[1, 0, 1]\"\n", "", "on 2 skills", ""},
		"lists, all is given": {lists, "--student uid --item questions --skill concepts --correct responses --time $row", "layout: sequences", "drop"},
		"decimal commas":      {"user;skill;correct;time\nann;a;1,0;1\nann;a;0,0;2\n", "", " 2 answers", "sequences"},

		"points": {"Email,Submission Time,1: Sets (3.0 pts),2: Maps (0.5 pts)\na@x.org,2025-01-07 09:00:00 -0500,3.0,0.5\n", "", "100 % right", "$row"},
	} {
		o := cohort(t, "", unreachable, append([]string{"data", "import", "--preview", write(t, "log.csv", c.text)}, strings.Fields(c.flags)...)...)
		if got := o.out + o.err; !strings.Contains(got, c.want) || (c.unwanted != "" && strings.Contains(got, c.unwanted)) {
			t.Errorf("%s: got %s\nwant %q and not %q", name, got, c.want, c.unwanted)
		}
	}
}

func TestJobInit_MapsAColumnOfAnswerIDs(t *testing.T) {
	t.Parallel()
	for _, column := range []string{"id", "attempt_id"} {
		log := write(t, "log.csv", column+",user,skill,correct,time\n5,ann,s,1,1\n6,ann,s,0,2\n")
		if o := cohort(t, "", unreachable, "job", "init", "--from", log); !strings.Contains(o.out, "id: "+column+"}") {
			t.Errorf("got %+v, want the column %s as the ID", o, column)
		}
	}
}

func TestDataImport_JoinsMetadataFileOfTheSameTask(t *testing.T) {
	t.Parallel()
	const log = "QuestionId,UserId,AnswerId,IsCorrect\n0,1,8,1\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"metadata/question_metadata_task_1_2.csv": "QuestionId,SubjectId\n0,early\n",
		"metadata/question_metadata_task_3_4.csv": "QuestionId,SubjectId\n0,late\n",
		"logs/answers_task_4.csv":                 log,
		"logs/renamed.csv":                        log,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"answers_task_4.csv": " late ", "renamed.csv": "set data.lookup.file"} {
		o := cohort(t, "", unreachable, "data", "import", "--preview", "--preset", "eedi2020", filepath.Join(dir, "logs", name))
		if !strings.Contains(o.out+o.err, want) {
			t.Errorf("%s: got %+v, want %q", name, o, want)
		}
	}
}

func TestDataImport_DescribesTheSheetWithTheAnswers(t *testing.T) {
	t.Parallel()
	book := excelize.NewFile()
	defer book.Close() //nolint:errcheck // in memory
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, sheet := range [][3]string{
		{"Sheet1", "Report,Spring", "Classes,2"}, {"Raw", "Pupil,Topic,Right or wrong", "ann,sets,1"}, {"Roster", "Student,Class,Room,Seat", "ann,1,2,3"},
	} {
		_, err := book.NewSheet(sheet[0])
		check(err)
		for k, cell := range []string{"A1", "A2"} {
			row := strings.Split(sheet[k+1], ",")
			check(book.SetSheetRow(sheet[0], cell, &row))
		}
	}
	path := filepath.Join(t.TempDir(), "report.xlsx")
	check(book.SaveAs(path))
	const sheets = `Right or wrong. These are the columns of the sheet "Raw". The workbook also has the sheets "Sheet1", "Roster"`
	for _, c := range []struct{ flags, want string }{
		{"", sheets},
		{"--student Pupil --item Topic --skill Topic --correct Mark --time $row", sheets},
		{"--student Pupil --correct right_or_wrong --time $row", "1 answer"},
	} {
		o := cohort(t, "", unreachable, append([]string{"data", "import", "--preview", path}, strings.Fields(c.flags)...)...)
		if !strings.Contains(o.out+o.err, c.want) {
			t.Errorf("%q: got %+v, want %q", c.flags, o, c.want)
		}
	}
}
