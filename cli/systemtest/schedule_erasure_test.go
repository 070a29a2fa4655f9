//go:build linux

package systemtest

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
)

func TestSchedule_ContinuesAfterItsExportIsErased(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	export := fmt.Sprintf("data: {events: %q, %s}", write(t, "export.csv", lessonLog(1)+strings.SplitN(lessonLog(2), "\n", 2)[1]), lessonColumns)
	var folds strings.Builder
	folds.WriteString("pupil,fold\n")
	for k := range 40 {
		fmt.Fprintf(&folds, "pupil-%d,%d\n", k, k%4+1)
	}
	split := fmt.Sprintf("file: %q, student: pupil, column: fold, test: 1, valid: 2", write(t, "folds.csv", folds.String()))
	joined := pipelineOf(export, "source: {kind: attempts}", "validate: {drift: false}")
	for name, job := range map[string]string{
		"Export":           pipelineOf(export, "register: {model: dkt, promote: true}", "gates: {auc: 0.1, accuracy: 0.1, improvement: 0}"),
		"Folds":            strings.Replace(pipelineOf(export), "test: 0.3, valid: 0.3, seed: 1", split, 1),
		"Training":         strings.Replace(pipelineOf(export), "kind: pipeline", "kind: train", 1),
		"Attempts":         joined,
		"NumberedAttempts": strings.Replace(joined, "time: at", "time: $row", 1),
	} {
		t.Run(name, func(t *testing.T) { checkRunsAfterErasures(t, job+"\nschedule: {cron: "+dailyAt(3)+"}\n") })
	}
}

// checkRunsAfterErasures schedules a job whose export has ten answers for each of 40 students, and erases two students in turn.
func checkRunsAfterErasures(t *testing.T, job string) {
	url := startCluster(t, 1).URL()
	api := client.New([]string{url}, client.Options{})
	defer api.Close()
	run := func(args ...string) outcome { return cohort(t, "", nil, append(args, "--addr", url)...) }
	want := 400
	answer := func(id string) {
		if _, err := api.SendAttempts(t.Context(), "", "pupil-9", []wire.Attempt{{ID: id, Item: "q1", Skill: "t1", Correct: true, Options: 3}}); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(job, "kind: attempts") {
			want++
		}
	}
	trigger := func() (shards string) {
		j := final(t, run("schedule", "trigger", "weekly", "-q", "-o", "json"))
		if got := extractCountsOf(t, j).Events; got != want || j.Status != wire.Done {
			t.Fatalf("got %d events and status %s (%s), want %d events", got, j.Status, j.Reason, want)
		}
		return outputOf(j, "shard", "shards")
	}

	erase := func(student string) {
		run("student", "forget", student, "--yes").expect(t, 0, "")
		poll.Until(t, "the certificate", func() bool { return run("student", "certificate", student).code == 0 })
		want -= 10
	}
	answer("first")
	run("job", "run", write(t, "job.yaml", job), "-q").expect(t, 0, "")
	trigger()
	for k, student := range []string{"pupil-21", "pupil-22"} {
		erase(student)
		answer(fmt.Sprint("later-", k))
		first := trigger()
		if second := trigger(); second != first {
			t.Errorf("without new answers: got shards %s, want %s", second, first)
		}
	}
	job = checkEditAfterErasure(t, run, job)
	trigger()

	constants := strings.Replace(job, "skill: topic", "skill: topic, first_try: true, options: 4", 1)
	run("job", "run", write(t, "job.yaml", constants), "-q").expect(t, 0, "")
	trigger()
	checkExportedDetails(t, run, map[string]int{"1 4": 380, "1 3": want - 380})
	erase("pupil-23")
	trigger()
	checkExportedDetails(t, run, map[string]int{"1 4": 370, "1 3": want - 370})
	run("job", "run", write(t, "job.yaml", job), "-q").expect(t, 0, "")
	trigger()
	checkExportedDetails(t, run, map[string]int{"0 ": 370, "0 3": want - 370})
}

// checkExportedDetails counts the answers of the newest run by "first_try options".
func checkExportedDetails(t *testing.T, run func(...string) outcome, want map[string]int) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "answers.csv")
	run("data", "export", "weekly", "--to", path).expect(t, 0, "")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]int{}
	for _, row := range rows[1:] {
		got[row[slices.Index(rows[0], "first_try")]+" "+row[slices.Index(rows[0], "options")]]++
	}
	for details, n := range want {
		if got[details] != n {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}

// checkEditAfterErasure edits a job file whose uploads were erased, and submits it by following the error's advice.
func checkEditAfterErasure(t *testing.T, run func(...string) outcome, job string) (edited string) {
	submit := func(text string) outcome { return run("job", "run", write(t, "job.yaml", text), "-q") }
	job = strings.Replace(job, dailyAt(3), dailyAt(4), 1)
	const advice = `data.events: "sha256:forgotten", data.events_name: "export.csv"`
	submit(job).expect(t, 5, advice)
	submit(strings.Replace(job, "export.csv", "deleted.csv", 1)).expect(t, 4, advice)

	upload := regexp.MustCompile(`(events|file): "[^"]*/(\w+\.csv)"`)
	job = upload.ReplaceAllString(job, `$1: "sha256:forgotten", ${1}_name: $2`)
	const refusal = "A cleaned dataset can replace the file only if"
	submit(strings.Replace(job, "skill: topic", "skill: room", 1)).expect(t, 1, refusal)
	if strings.Contains(job, "folds.csv") { // the erased folds must not make the job ignore a new export
		newExport := fmt.Sprintf("events: %q", write(t, "export.csv", lessonLog(3)))
		submit(strings.Replace(job, `events: "sha256:forgotten"`, newExport, 1)).expect(t, 1, refusal)
	}
	submit(job).expect(t, 0, "")
	if got := run("schedule", "list").out; !strings.Contains(got, dailyAt(4)) {
		t.Errorf("got %q, want the edited cron expression", got)
	}
	return job
}
