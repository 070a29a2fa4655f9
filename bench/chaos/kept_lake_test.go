package chaos

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"
)

// The source of the kept courses is a directory with one file per week. The archives contain its first weeks, so the
// records below must never change.
const (
	lakeDir         = "lake" // relative to the working directory of the nodes
	lakeStudents    = 30
	answersPerWeek  = 12
	erasedStudent   = "pupil-07"
	recordedWeeks   = 2
	revisedStudents = 3 // each week revises two answers of this number of students
)

// lakeRecord is a row of the source. A later record with the same ID revises the answer.
type lakeRecord struct {
	id, student, item, skill string
	correct                  int
	answered                 time.Time
}

func weekStart(week int) time.Time {
	return time.Date(2020, time.September, 7*week, 8, 0, 0, 0, time.UTC)
}

func weekFile(week int) string { return filepath.Join(lakeDir, fmt.Sprintf("week-%d.csv", week)) }

// lakeAnswer returns the original record of a student's k-th answer in a week. Every second student is
// strong, which even a tiny model learns well enough to pass the gates.
func lakeAnswer(week, student, k int) lakeRecord {
	number := (week*lakeStudents+student)*answersPerWeek + k
	random := rand.NewPCG(1, uint64(number))
	skill := (student + k) % skills
	r := lakeRecord{
		id:       fmt.Sprintf("answer-%d", number),
		student:  fmt.Sprintf("pupil-%02d", student),
		item:     fmt.Sprintf("item-%d-%d", skill, random.Uint64()%2),
		skill:    fmt.Sprintf("skill-%d", skill),
		answered: weekStart(week).Add(time.Duration(k) * time.Minute),
	}
	isStrong := student%2 == 0
	isTypical := random.Uint64()%8 != 0
	if isStrong == isTypical {
		r.correct = 1
	}
	return r
}

// lakeWeek returns the records of a week. After the first week, they also change the outcomes and skills of a few
// answers of the first week.
func lakeWeek(week int) (records []lakeRecord) {
	for student := range lakeStudents {
		for k := range answersPerWeek {
			records = append(records, lakeAnswer(week, student, k))
		}
	}
	if week == 1 {
		return records
	}
	for student := range revisedStudents {
		regraded := lakeAnswer(1, student, week)
		regraded.correct = 1 - regraded.correct
		retagged := lakeAnswer(1, student, answersPerWeek-week)
		retagged.skill = "skill-0"
		records = append(records, regraded, retagged)
	}
	return records
}

// writeWeek adds a week's file to the source. The file has the modification time of unpacked files, so that unpacking
// does not make it look changed.
func (s *site) writeWeek(week int) {
	s.t.Helper()
	var text strings.Builder
	text.WriteString("id,student,item,skill,correct,answered,changed\n")
	changed := weekStart(week + 1).Format(time.RFC3339)
	for _, r := range lakeWeek(week) {
		fmt.Fprintf(&text, "%s,%s,%s,%s,%d,%s,%s\n", r.id, r.student, r.item, r.skill, r.correct, r.answered.Format(time.RFC3339), changed)
	}
	path := filepath.Join(s.Dir, weekFile(week))
	s.must(os.MkdirAll(filepath.Dir(path), 0o755))
	s.must(os.WriteFile(path, []byte(text.String()), 0o644))
	s.must(os.Chtimes(path, archiveTime, archiveTime))
}

// wantAnswers checks that a job's dataset has exactly the newest revision of each answer of the given number of weeks,
// except for the answers of the erased students.
func (s *site) wantAnswers(job string, weeks int, erased ...string) {
	s.t.Helper()
	want := map[string]string{}
	for week := 1; week <= weeks; week++ {
		for _, r := range lakeWeek(week) {
			if !slices.Contains(erased, r.student) {
				want[r.id] = fmt.Sprintf("%s %s %d;", r.item, r.skill, r.correct)
			}
		}
	}
	table, err := s.API.ExportAnswers(s.ctx, job, "csv", false)
	s.must(err)
	defer table.Close() //nolint:errcheck // read only
	rows, err := csv.NewReader(table).ReadAll()
	s.must(err)
	got := map[string]string{}
	for _, row := range rows[1:] {
		cell := func(column string) string { return row[slices.Index(rows[0], column)] }
		got[cell("id")] += fmt.Sprintf("%s %s %s;", cell("item"), cell("skill"), cell("correct")) // a duplicate shows twice
	}
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("the answers of job %s differ (-want +got):\n%s", job, diff)
	}
}
