//go:build linux

package systemtest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

// twoSchoolsLog returns a log in which students of the school "south" answer correctly far less often than students of
// "north". Every tenth student is the only student of a separate school. The last row has a time in the future, which
// makes the validate stage rewrite the dataset.
func twoSchoolsLog() string {
	var log strings.Builder
	log.WriteString("user_id,problem_id,skill_id,correct,order_id,school\n")
	r, start := rand.New(rand.NewPCG(1, 2)), time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	for student := range 300 {
		school, p := "north", 0.9
		if student%10 == 0 {
			school = fmt.Sprint("tutor", student)
		} else if student%2 == 0 {
			school, p = "south", 0.1
		}
		for k := range 6 {
			at := start.Add(time.Duration(6*student+k) * time.Minute)
			fmt.Fprintf(&log, "u%d,q%d,s%d,%v,%s,%s\n", student, k, k%3, r.Float64() < p, at.Format(time.RFC3339), school)
		}
	}
	return log.String() + "u1,q9,s0,true," + time.Now().UTC().AddDate(70, 0, 0).Format(time.RFC3339) + ",north\n"
}

func TestStudentGroups_AffectReportsAndGatesButNotTraining(t *testing.T) {
	t.Parallel()
	url, events := startCluster(t, 1).URL(), write(t, "events.csv", twoSchoolsLog())
	run := func(code int, args ...string) outcome {
		t.Helper()
		o := cohort(t, "", nil, append(args, "--addr", url)...)
		o.expect(t, code, "")
		return o
	}
	runJob := func(code int, text string) wire.JobView {
		t.Helper()
		return final(t, run(code, "job", "run", write(t, "job.yaml", text), "-o", "json", "-q"))
	}
	reported := func(job string) []wire.StudentGroup {
		t.Helper()
		var report struct {
			Groups []wire.StudentGroup `json:"student_groups"`
		}
		if err := json.Unmarshal([]byte(run(0, "job", "report", job, "-o", "json").out), &report); err != nil {
			t.Fatal(err)
		}
		return report.Groups
	}

	var imported struct{ ID string }
	if err := json.Unmarshal(final(t, run(0, "data", "import", events, "--groups", "school", "-o", "json", "-q")).Result["dataset"], &imported); err != nil {
		t.Fatal(err)
	}
	plain, grouped := runJob(0, jobOf(events)), runJob(0, jobOf("dataset:"+imported.ID))
	if got, want := string(grouped.Result["weights_sha256"]), string(plain.Result["weights_sha256"]); got != want || want == "" {
		t.Errorf("the weights with groups are %s, want %s as without groups", got, want)
	}
	if got := reported(plain.ID); got != nil {
		t.Errorf("a job without group columns reports %+v", got)
	}
	groups := reported(grouped.ID)
	var labels []string
	var test wire.Measures
	if err := json.Unmarshal(grouped.Result["test"], &test); err != nil {
		t.Fatal(err)
	}
	for _, g := range groups {
		labels, test.Answers = append(labels, g.Label()), test.Answers-g.Answers
	}
	if d := cmp.Diff([]string{"north", "south", "(pooled)"}, labels); d != "" || test.Answers != 0 {
		t.Fatalf("%d test answers are in no group; groups: %s", test.Answers, d)
	}

	gated := runJob(3, pipelineOf(fmt.Sprintf("data: {events: %q, columns: {groups: [school]}}", events),
		"register: {model: dkt, promote: true}", "gates: {auc: 0, accuracy: 0, improvement: 0, fold_spread: 0, group_calibration: 0.05}"))
	if d := cmp.Diff(groups, reported(gated.ID)); d != "" {
		t.Errorf("the pipeline reports other groups than the train job: %s", d)
	}
	if failed, _ := wire.FailedGates(productionOf(t, url, "dkt@1").Found.Gates); failed != "group_calibration" {
		t.Errorf("the failed gates are %q, want group_calibration", failed)
	}
	for _, args := range [][]string{{"job", "report", grouped.ID}, {"job", "report", gated.ID}, {"model", "show", "dkt@1"}} {
		out := run(0, args...).out
		if !strings.Contains(out, "north") || !strings.Contains(out, "(pooled)") || strings.Contains(out, "tutor") {
			t.Errorf("%v must name the large groups only:\n%s", args, out)
		}
	}
}
