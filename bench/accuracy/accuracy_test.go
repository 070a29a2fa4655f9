//go:build accuracy

package accuracy

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"

	"cohort/bench/chaos"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/tiertest"
	"cohort/dataplane/table/logtest"
)

// tolerance is the amount by which AUC and log loss may be worse than their recorded values.
const tolerance = 0.002

const recordedFile = "testdata/recorded.json"

type metrics struct {
	AUC     float64 `json:"auc"`
	LogLoss float64 `json:"log_loss"`
}

// logs lists the real logs and their column mappings. A log without a folds file uses the default split.
var logs = []struct{ name, columns, folds string }{
	{"algebra2005", "{student: user_id, item: problem_id, skill: skill_id, correct: correct, time: time, order: row}", ""},
	{"assist2009", assistColumns, "assist2009_split.csv.gz"},
	{"assist2017", assistColumns, "assist2017_split.csv.gz"},
	{"mofacts_stats", "{student: Anon.Student.Id, item: Problem.Name, skill: KC..Default., time: CF..Response.Time., " +
		"correct: {column: Outcome, right: CORRECT, wrong: INCORRECT, drop: [STUDY]}}", ""},
}

// smallestLog names the only log on which DKT is trained with -short.
const smallestLog = "mofacts_stats"

const assistColumns = "{student: user_id, item: problem_id, skill: skill_id, correct: correct, time: order_id}"

// Training is deterministic, so a difference from the recorded values is never noise. After an improvement, run this test
// with COHORT_UPDATE=1 to record the new values.
func TestDefaults_KeepTheirAccuracy(t *testing.T) {
	recorded := readRecorded(t)
	cluster := startCluster(t)
	for _, log := range logs {
		for _, kind := range []string{"rekt", "dkt"} {
			name := log.name + "/" + kind
			t.Run(name, func(t *testing.T) {
				if log.name == "assist2017" {
					tiertest.SkipRepetition(t, "the smaller logs")
				}
				if testing.Short() && kind == "dkt" && log.name != smallestLog {
					t.Skip("trains for minutes: make soak runs it")
				}
				job := fmt.Sprintf("name: accuracy\ndata: {events: %q, columns: %s}\nmodel: {kind: %s}\ntrain: {workers: 2}\n",
					logtest.RealLog(t, log.name+"_events.csv.gz"), log.columns, kind)
				if log.folds != "" {
					job += fmt.Sprintf("split: {file: %q, column: akt_test_fold, test: 1, valid: 2}\n", logtest.RealLog(t, log.folds))
				}
				got := trainAndTest(t, cluster, job)
				if os.Getenv("COHORT_UPDATE") != "" {
					recorded[name] = metrics{math.Round(got.AUC*1e4) / 1e4, math.Round(got.LogLoss*1e4) / 1e4}
					writeRecorded(t, recorded)
				}
				if want, ok := recorded[name]; !ok || !(got.AUC >= want.AUC-tolerance && got.LogLoss <= want.LogLoss+tolerance) {
					t.Errorf("got %+.4v, want no more than %v worse than %+v", got, tolerance, want)
				}
			})
		}
	}
}

func startCluster(t *testing.T) *chaos.Cluster {
	t.Helper()
	dir := t.TempDir()
	binary, err := chaos.Build(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	c, err := chaos.Configure(binary, dir, 2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if err := c.Start(c.IDs()...); err != nil {
		t.Fatal(err)
	}
	poll.UntilNoError(t, "the coordinator responds", func() error {
		if !c.Runs("c1") {
			c.Logs(t.Output())
			t.Fatal("the coordinator has exited")
		}
		_, err := c.API.Jobs(t.Context())
		return err
	})
	return c
}

// trainAndTest runs a job file and returns the metrics on the held-out students.
func trainAndTest(t *testing.T, c *chaos.Cluster, job string) (m metrics) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.yaml")
	if err := os.WriteFile(file, []byte(job), 0o600); err != nil {
		t.Fatal(err)
	}
	id, err := c.Submit(t.Context(), file)
	if err == nil {
		_, err = c.Command(t.Context(), "job", "wait", id)
	}
	if err != nil {
		t.Fatal(err)
	}
	view, _, err := c.API.Job(t.Context(), id, 0, 0)
	if err == nil {
		err = json.Unmarshal(view.Result["test"], &m)
	}
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func readRecorded(t *testing.T) (recorded map[string]metrics) {
	t.Helper()
	text, err := os.ReadFile(recordedFile)
	if err == nil {
		err = json.Unmarshal(text, &recorded)
	}
	if err != nil {
		t.Fatal(err)
	}
	return recorded
}

func writeRecorded(t *testing.T, recorded map[string]metrics) {
	t.Helper()
	text, err := json.MarshalIndent(recorded, "", "  ")
	if err == nil {
		err = os.WriteFile(recordedFile, append(text, '\n'), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}
