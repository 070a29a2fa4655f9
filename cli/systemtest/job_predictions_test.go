package systemtest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dkt/metric"
	"cohort/dkt/simulate"
)

// aucByFold returns the AUC and the number of answers for each fold in a CSV file of predictions.
func aucByFold(t *testing.T, text string) (auc map[string]float64, answers map[string]int) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) < 2 || strings.Join(rows[0], " ") != "student item skill time p right fold id" {
		t.Fatalf("%d rows, %v: %.200s", len(rows), err, text)
	}
	logits, right := map[string][]float32{}, map[string][]uint8{}
	for _, r := range rows[1:] {
		p, err := strconv.ParseFloat(r[4], 64)
		if err != nil || len(r[0]) != 32 || r[2] == "" {
			t.Fatalf("row %q, %v", r, err)
		}
		logits[r[6]], right[r[6]] = append(logits[r[6]], float32(math.Log(p/(1-p)))), append(right[r[6]], r[5][0]-'0')
	}
	auc, answers = map[string]float64{}, map[string]int{}
	for fold := range logits {
		m, err := metric.Compute(logits[fold], right[fold])
		if err != nil {
			t.Fatal(err)
		}
		auc[fold], answers[fold] = m.AUC, int(m.Answers)
	}
	return auc, answers
}

// The exported predictions reproduce the AUC that the job reports, for the test set and for each cross-validation fold.
// Downloads appear in the audit trail. The predictions become unavailable once a student in the data is erased.
func TestJobPredictions_ReproduceReportedAUC(t *testing.T) {
	long(t)
	t.Parallel()
	url := startClusterOf(t, node.Config{Workers: 2, Retention: wire.Retention{Grace: time.Second}}).URL()
	run := func(args ...string) outcome { return cohort(t, "", nil, append(args, "--addr", url)...) }
	events := simulated(t, simulate.Config{Students: 90, Skills: 4, Answers: 12, Seed: 3})
	job := write(t, "job.yaml", pipelineOf(fmt.Sprintf("data: {events: %q}", events), "cross_validate: {folds: 2}"))
	run("job", "run", job).expect(t, 0, "")

	var j wire.JobView
	if err := json.Unmarshal([]byte(run("job", "status", "weekly", "-o", "json").out), &j); err != nil {
		t.Fatal(err)
	}
	var test wire.Measures
	var cross wire.Crossed
	if err := json.Unmarshal(j.Result["test"], &test); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(j.Result["cross"], &cross); err != nil {
		t.Fatal(err)
	}
	o := run("job", "predictions", "weekly")
	o.expect(t, 0, "include 2 cross-validation folds")
	poll.Until(t, "the download in the audit trail", func() bool {
		return strings.Contains(run("audit", "tail", "--since", "1h").out, "record_download")
	})
	auc, answers := aucByFold(t, o.out)
	for fold, want := range map[string]float64{"": test.AUC, "1": cross.AUC[0], "2": cross.AUC[1]} {
		if math.Abs(auc[fold]-want) > 1e-9 {
			t.Errorf("fold %q: AUC %v, the job says %v", fold, auc[fold], want)
		}
	}
	if len(auc) != 3 || int64(answers[""]) != test.Answers {
		t.Errorf("%v answers by fold, the job says %d", answers, test.Answers)
	}

	path := filepath.Join(t.TempDir(), "p.parquet")
	run("job", "predictions", "weekly", "--to", path).expect(t, 0, " predictions in "+path)
	if text, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(text), "PAR1") {
		t.Errorf("%.4q, %v", text, err)
	}
	poll.Until(t, "the audit trail has it", func() bool { return strings.Contains(run("audit", "tail").out, "/v1/jobs/{job}/predictions") })

	run("student", "forget", "7", "--wait").expect(t, 0, "Ctrl-C only stops the waiting")
	run("job", "predictions", "weekly").expect(t, 5, "students in its data were erased: run the job again")
}
