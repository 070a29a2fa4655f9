package systemtest

import (
	"fmt"
	"strings"
	"testing"
)

// previewCase is a log, and what its preview must and must not print.
type previewCase struct{ text, flags, want, unwanted string }

func checkPreviews(t *testing.T, cases map[string]previewCase) {
	t.Helper()
	for name, c := range cases {
		flags := strings.FieldsFunc(c.flags, func(r rune) bool { return r == '|' })
		o := cohort(t, "", unreachable, append([]string{"data", "import", "--preview", write(t, "log.csv", c.text)}, flags...)...)
		if got := o.out + o.err; !strings.Contains(got, c.want) || strings.Contains(got, c.unwanted) {
			t.Errorf("%s: got %s\nwant %q and not %q", name, got, c.want, c.unwanted)
		}
	}
}

// scoresLog returns a log with a row for each pair of score and maximum.
func scoresLog(pairs string) string {
	var log strings.Builder
	log.WriteString("user,item,skill,time,points,max_points\n")
	for k, pair := range strings.Fields(pairs) {
		fmt.Fprintf(&log, "u%d,q%d,s,%[2]d,%s\n", k%2, k, pair)
	}
	return log.String()
}

func TestDataImport_DecidesWhetherToDivideScores(t *testing.T) {
	t.Parallel()
	const set = "|--set|data.columns.correct."
	const half = "--correct|points" + set + "threshold=0.5"
	const divided = "{column: points + max_points"
	points := scoresLog("0,8 1,8 3,8 8,8")
	fractions := scoresLog("0,8 0.25,8 0.75,8 1,8 0,0")
	checkPreviews(t, map[string]previewCase{
		"no threshold":        {points, "--correct|points", divided, "warning"},
		"threshold":           {points, half, "4 answers, 25 % right", "warning"},
		"threshold of 1":      {points, half + set + "threshold=1", divided, "warning"},
		"threshold in points": {points, half + set + "threshold=3", "50 % right", divided},
		"late points":         {scoresLog(strings.Repeat("1,2 ", 9000) + "2,2"), half, divided, "warning"},
		"small maximum":       {scoresLog("0.25,0.25 0,1"), half, "50 % right", "note"},
		"empty maximum":       {scoresLog("1, 0,"), half, "50 % right", divided},
		"dropped word":        {scoresLog("1,8 3,8 ill,8"), half + set + "drop=[ill]", "column: points + max_points\"", divided},
		"fractions":           {fractions, half, "4 answers, 50 % right", "warning"},
		"further filter":      {fractions, half + "|--set|data.filter=[{column: item, drop: [q0]}]", "3 answers", "warning"},
		"note on fractions":   {fractions, "--correct|points", "read as fractions", divided},

		"explicit points":    {points, half + set + "column=points", "column: points + max_points\"", divided},
		"unknown maximum":    {strings.Replace(points, "max_points", "of", 1), half, "scores above 1", divided},
		"extra credit":       {scoresLog("3,1 0,2"), half, divided, "warning"},
		"explicit division":  {fractions, half + set + "column=points + max_points", "already fractions", "note"},
		"division of points": {points, "--correct|points + max_points" + set + "threshold=3", "remove the maximum", "% right"},
	})
}

// drillLog returns 60 answers for each of two students. row returns the item, outcome and time of a student's answer.
func drillLog(row func(k int) (item int, correct bool, time int)) string {
	var log strings.Builder
	log.WriteString("user,skill,item,correct,time\n")
	for k := range 120 {
		item, correct, at := row(k % 60)
		fmt.Fprintf(&log, "u%d,s,drill%d,%t,%d\n", k/60, item, correct, at)
	}
	return log.String()
}

func TestDataImport_WarnsOfRetriesAfterCorrectAnswers(t *testing.T) {
	t.Parallel()
	const start = 1_700_000_000
	generated := drillLog(func(k int) (int, bool, int) { return k / 6, k%4 > 0, start + 30*k })
	checkPreviews(t, map[string]previewCase{
		"generated":      {generated, "", "data.columns.first_try", "cohort:"},
		"mapped":         {generated, "--set|data.columns.first_try=true", "first_try: {value: true}", "warning"},
		"until correct":  {drillLog(func(k int) (int, bool, int) { return k / 3, k%3 == 2, start + 30*k }), "", "120 answers", "warning"},
		"hourly reviews": {drillLog(func(k int) (int, bool, int) { return 1, true, start + 3600*k }), "", "120 answers", "warning"},
	})
}

func logOfTimes(timeOf func(k int) int) string {
	return drillLog(func(k int) (int, bool, int) { return k, k%3 > 0, timeOf(k) })
}

func TestDataImport_WarnsOfDurationsAsTimes(t *testing.T) {
	t.Parallel()
	milliseconds := logOfTimes(func(k int) int { return 900 + k*37%61*400 })
	checkPreviews(t, map[string]previewCase{
		"milliseconds":      {milliseconds, "", "like a duration", "cohort:"},
		"seconds":           {logOfTimes(func(k int) int { return 2 + k*7%13 }), "", "like a duration", "cohort:"},
		"named as an order": {strings.Replace(milliseconds, "time", "order_id", 1), "", "120 answers", "warning"},
		"newest first":      {logOfTimes(func(k int) int { return 9000 - 7*k }), "", "120 answers", "warning"},
		"shuffled counter":  {logOfTimes(func(k int) int { return k * 37 % 61 }), "", "120 answers", "warning"},
		"shuffled IDs":      {logOfTimes(func(k int) int { return 33_000_000 + k*37%61 }), "", "120 answers", "warning"},
	})
}

func TestDataImport_LeavesOutPlaceholderDates(t *testing.T) {
	t.Parallel()
	logOf := func(valid, other string) string {
		return fmt.Sprintf("user,item,skill,correct,time\nann,a,s,1,%s\nann,b,s,0,%s\nbo,a,s,1,%[2]s\n", other, valid)
	}
	const kept = "2 answers, 50 % right, from 2025-07-14"
	checkPreviews(t, map[string]previewCase{
		"days":          {logOf("20250714", "99991231"), "", kept, "warning"},
		"counted":       {logOf("20250714", "00000000"), "", "is a placeholder", "cohort:"},
		"seconds":       {logOf("20250714120000", "99991231235959"), "", kept, "warning"},
		"spreadsheet":   {logOf("45852.5", "0"), "", kept, "warning"},
		"written dates": {logOf("2025-07-14", "-1"), "", kept, "warning"},
		"invalid date":  {logOf("20250714", "20250231"), "", "data.filter", "time_unit"},
	})
}

func TestJobInit_DropsStudyTrialsOfDataShopExport(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	var text strings.Builder
	text.WriteString("Anon.Student.Id,Problem.Name,KC..Default.,Outcome,Time\n")
	for k := range 300 {
		fmt.Fprintf(&text, "u%d,q%d,s%d,%s,%d\n", k%50, k%7, k%7/4, []string{"STUDY", "CORRECT", "INCORRECT"}[k%3], k+1)
	}
	log := write(t, "cloze.csv", text.String())
	for _, flags := range []string{"", "--student Anon.Student.Id --item Problem.Name --skill KC..Default. --correct Outcome --time Time"} {
		job := cohort(t, "", nil, append([]string{"job", "init", "--from", log}, strings.Fields(flags)...)...).out
		wantOutput(t, cohort(t, job, nil, "job", "run", "-", "--set", "train.epochs=1", "--addr", url), 0, "100 rows, Outcome is STUDY")
	}
}
