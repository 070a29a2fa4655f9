package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// schoolLog returns a log of 30 students, each with four answers in January and two in March. Each student's first
// answer has two skills, and each student has one extra row without a skill.
func schoolLog() string {
	var log strings.Builder
	log.WriteString("learner,question,skill,correct,timestamp\n")
	for k := range 30 {
		for _, row := range []string{
			"a,,1,2024-01-04", "b,add,1,2024-01-05", "b,carry,1,2024-01-05", "c,add,0,2024-01-06", "d,add,1,2024-01-07", "e,add,1,2024-01-08",
			"f,carry,0,2024-03-01", "g,carry,1,2024-03-02",
		} {
			fmt.Fprintf(&log, "pupil-%d,%s 10:00:00\n", k, row)
		}
	}
	return log.String()
}

// schoolDir returns a directory that holds schoolLog in a file named after a student.
func schoolDir(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "school")
	if err := os.CopyFS(dir, os.DirFS(filepath.Dir(write(t, "pupil-0.csv", schoolLog())))); err != nil {
		t.Fatal(err)
	}
	return dir
}

func expectLines(t *testing.T, out string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(`(?m)^` + pattern + `$`).MatchString(out) {
			t.Errorf("no line %s in\n%s", pattern, out)
		}
	}
}

func TestDataShow_PrintsImportReportWithoutErasedStudents(t *testing.T) {
	t.Parallel()
	f := &forgetting{t: t}
	f.start()
	dir := schoolDir(t)
	show := func() string { return f.run("data", "show", strings.TrimSpace(f.run("data", "list", "-q").out)).out }
	expectLines(t, f.run("data", "import", dir).out, `data 210 events of 30 students on 2 skills`, ` +180 answers, 67 % right.*`, `model: \{kind: rekt\}`)
	expectLines(t, f.run("data", "list").out, `ID +NAME +EVENTS .*`, `\w+ +school +210 .*`)
	expectLines(t, show(),
		`source +school`, `columns +student: learner, item: question, skill: skill, correct: correct, time: timestamp`,
		`answers +180, 67 % right`, `events +210`, `students +30, with 6 to 6 answers, 6 in the median`,
		`time +2024-01-05T10:00:00Z to 2024-03-02T10:00:00Z`, `2024-01 +120 +75 %`, `2024-02 +0 +-`, `2024-03 +60 +50 %`, `carry +90 +67 %`,
		`left out: 30 rows, skill is empty \(.*pupil-0.csv, row 2\)`, `school-\w+ +import +done .*`)

	f.run("student", "forget", "pupil-0", "--wait")
	after := show()
	expectLines(t, after, `answers +174, 67 % right`, `2024-03 +58 +50 %`, `source +school`, `left out: 30 rows, skill is empty`)
	if strings.Contains(after, "pupil-0") {
		t.Errorf("the student is named:\n%s", after)
	}

	f.run("job", "delete", strings.TrimSpace(f.run("job", "list", "-q").out))
	expectLines(t, show(), `source +unknown: the job that created the dataset was deleted`, `answers +174, 67 % right`)
}

func TestDataShow_ListsQuarantinedRowsAndConsumers(t *testing.T) {
	t.Parallel()
	f := &forgetting{t: t}
	f.start()
	const small = "model: {embed: 8, hidden: 8}\ntrain: {epochs: 1}\n"
	log := write(t, "log.csv", schoolLog()+"pupil-1,z,add,1,"+time.Now().AddDate(70, 0, 0).Format(time.DateTime)+"\n")
	f.run("job", "run", write(t, "job.yaml", "name: weekly\nkind: pipeline\nvalidate: {min_events: 1, completeness: 0.5, nulls: 0.5}\n"+small+
		"data: {events: "+log+", columns: {student: learner, item: question, skill: skill, correct: correct, time: timestamp}}\n"))
	expectLines(t, f.run("job", "status", "weekly").out, `left out: 1 event, quarantined; see "cohort job report weekly-\w+"`)
	checked := regexp.MustCompile(`(?m)^(\w+) +weekly +210 `).FindStringSubmatch(f.run("data", "list").out)
	if checked == nil {
		t.Fatal(f.run("data", "list").out)
	}
	f.run("job", "run", write(t, "job.yaml", "name: again\n"+small+"data: {events: \"dataset:"+checked[1]+"\"}\n"))
	expectLines(t, f.run("data", "show", checked[1]).out,
		`source +log.csv`, `left out: 30 rows, skill is empty \(log.csv, row 2\)`, `left out: 1 event, time more than ten years after the run`, `again-\w+ +train +done .*\nweekly-\w+ +pipeline +done .*`)
}

func TestDataShow_HidesFileLocationsFromViewers(t *testing.T) {
	t.Parallel()
	c := newSecureCluster(t)
	c.worker("w1", c.joinToken())
	c.run("data", "import", schoolDir(t)).expect(t, 0, "")
	id := strings.TrimSpace(c.run("data", "list", "-q").out)
	for role, place := range map[string]string{"viewer": "", "operator": ` \(school/pupil-0.csv, row 2\)`} {
		token := write(t, "token", c.run("token", "create", role, "--role", role).out)
		expectLines(t, c.run("data", "show", id, "--token-file", token).out, `answers +180, .*`, `left out: 30 rows, skill is empty`+place)
	}
}
