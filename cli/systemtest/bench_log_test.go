package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeBenchLog writes a JSON Lines log whose skill column, "zz", cannot be detected, and a fold file for its students.
func writeBenchLog(t *testing.T) (log, folds string) {
	t.Helper()
	const format = `{"student": "s%d", "zz": "t%d", "correct": %d, "timestamp": %d}` + "\n"
	var logText []byte
	foldsText := []byte("student,fold\n")
	for student := range 10 {
		foldsText = fmt.Appendf(foldsText, "s%d,%d\n", student, 1+student%5)
		for k := range 4 {
			logText = fmt.Appendf(logText, format, student, k%3, k%2, 1_700_000_000+60*k)
		}
	}
	log = filepath.Join(t.TempDir(), "answers.jsonl")
	folds = filepath.Join(t.TempDir(), "folds.csv")
	for path, text := range map[string][]byte{log: logText, folds: foldsText} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return log, folds
}

func TestBenchTrain_ImportsALogForReKT(t *testing.T) {
	log, folds := writeBenchLog(t)
	r := cohort(t, "", nil, "bench", "train", "--kind", "rekt", "--sequences", "5", "--count", "1", "--threads", "1",
		"--events", log, "--skill", "zz", "--split", folds+":fold")
	if want := "BenchmarkTrain/rekt/log/H=32"; !strings.Contains(r.out, want) {
		t.Errorf("got %+v, want a line with %q", r, want)
	}
}

func TestBench_ExplainsErrorsOfALog(t *testing.T) {
	log, _ := writeBenchLog(t)
	for _, c := range []struct {
		flags []string
		want  string
	}{
		{flags: []string{"--events", log}, want: "answers.jsonl: cannot detect the skill column"},
		{flags: []string{"--events", os.DevNull}, want: "is not a regular file or a directory"},
		{flags: []string{"--events", log, "--set", "train.epochs=2"}, want: "--set train.epochs"},
		{flags: []string{"--events", log, "--preset", "riiid"}, want: "data.lookup.file"},
		{flags: []string{"--student", "100"}, want: "--student describes an event log"},
	} {
		for _, benchmark := range []string{"peers --kind rekt", "peers", "train", "allreduce", "job", "pipeline"} {
			args := append(strings.Fields("bench "+benchmark), c.flags...)
			r := cohort(t, "", nil, args...)
			if !strings.Contains(r.err, c.want) {
				t.Fatalf("%v: got %q, want an error with %q", args, r.err, c.want)
			}
		}
	}
}
