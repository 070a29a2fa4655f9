package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"cohort/bench"
	"cohort/cli"
	"cohort/dataplane/support/tiertest"
)

// writeScript returns the path of a new shell script. A child process writes the script. If this process wrote it, a
// concurrent fork could inherit the open file, and running the script would fail with ETXTBSY.
func writeScript(t *testing.T, body string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "script")
	write := exec.CommandContext(t.Context(), "/bin/sh", "-c", `cat > "$0" && chmod +x "$0"`, path)
	write.Stdin = strings.NewReader("#!/bin/sh\n" + body + "\n")
	if err := write.Run(); err != nil {
		t.Fatal(err)
	}
	return path
}

// benchJob returns a "cohort bench job" command.
func benchJob(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return benchCommand(t, "job", args...)
}

// benchCommand returns a subcommand of "cohort bench". The test fails if the command leaves temporary files behind.
func benchCommand(t *testing.T, name string, args ...string) *exec.Cmd {
	t.Helper()
	temporary := t.TempDir()
	t.Cleanup(func() {
		if left, err := os.ReadDir(temporary); len(left) > 0 || err != nil {
			t.Errorf("temporary files: got %v and error %v, want none", left, err)
		}
	})
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"bench", name}, args...)...)
	cmd.Env = []string{asProgram + "=1", "TMPDIR=" + temporary, "COHORT_KERNELS=unknown"} // the invalid COHORT_KERNELS makes "cohort dev" fail if the benchmark passes its environment on
	return cmd
}

// fakeDuckDB is a fake Python interpreter that reports a DuckDB import time of two seconds.
const fakeDuckDB = `if [ $# = 2 ]; then echo '{"version": "9.9"}'; else test -s "$3" && echo 2.0; fi`

func TestBenchJob_ComparesPrograms(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	cmd := benchJob(t, "--students", "60", "--compare", os.Args[0], "--duckdb-python", writeScript(t, fakeDuckDB))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, want := range []string{
		`(?m)^import and shards +[\d.]+ s +[\d.]+ s +[\d.]+$`,
		`(?m)^  of which steps +[\d.]+ s +[\d.]+ s +[\d.]+$`,
		`(?m)^total +[\d.]+ s +[\d.]+ s +[\d.]+$`,
		`(?m)^peak memory of import and shards +[\d,]+ MB +[\d,]+ MB +[\d.]+$`,
		`The weights are the same`,
		`DuckDB 9.9 takes 2.00 s`,
	} {
		if !regexp.MustCompile(want).Match(out) {
			t.Errorf("got no match for %s in:\n%s", want, out)
		}
	}
}

func TestBenchJob_TimesOnlyTheImportOfAnInterleavedLog(t *testing.T) {
	t.Parallel()
	python := writeScript(t, `if [ $# = 2 ]; then echo '{"version": "9.9"}'; else head -n 1 "$3" | grep -q ",$6," && echo 2.0; fi`)
	out, err := benchJob(t, "--students", "60", "--interleaved", "--import-only", "--duckdb-python", python, "-o", "json", "--quiet").Output()
	var r bench.JobReport
	if err != nil || json.Unmarshal(out, &r) != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if _, trained := r.Cohort.Metrics[bench.JobTrain]; trained || r.TimesDuckDB <= 0 || r.Cohort.Answers == 0 || r.Cohort.Dataset == "" || r.Cohort.Shards == "" {
		t.Errorf("got %s, want a ratio, the number of answers and the IDs of the dataset and the shards, but no training time", out)
	}
}

func TestBenchJob_RepeatsOnAGivenFile(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("it starts two more clusters")
	}
	dir, name := t.TempDir(), `a "log" #1.csv`
	simulate := []string{"cohort", "data", "simulate", filepath.Join(dir, name), "--students", "60"}
	if code := cli.Main(t.Context(), simulate, nil, io.Discard, io.Discard, nil); code != 0 {
		t.Fatalf("simulate: exit code %d", code)
	}
	var stderr bytes.Buffer
	cmd := benchJob(t, "--events", name, "--count", "2", "-o", "json")
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Path, _ = os.Executable()
	out, err := cmd.Output()
	var r bench.JobReport
	if err != nil || json.Unmarshal(out, &r) != nil {
		t.Fatalf("%v: %s%s", err, out, &stderr)
	}
	if total := r.Cohort.Metrics[bench.JobTotal]; len(total.Samples) != 2 || r.Cohort.Answers == 0 || r.Cohort.Dataset == "" || r.Cohort.Weights == "" {
		t.Errorf("got %s, want two samples, the number of answers and both hashes", out)
	}
}

func TestBenchJob_CleansUpAfterAnInterrupt(t *testing.T) {
	t.Parallel()
	checkInterruptCleansUp(t, "job")
}

func checkInterruptCleansUp(t *testing.T, benchmark string) {
	t.Helper()
	// The fake binary's "job" command sends SIGINT to the benchmark while the fake "dev" command is running. Both
	// commands sleep for ten minutes unless the benchmark kills them.
	pids := filepath.Join(t.TempDir(), "pids")
	other := writeScript(t, fmt.Sprintf(`case $1 in
version) echo '{"version": "other"}' ;;
dev) echo $$ >> '%[1]s'; echo '{"addr": "unused"}'; exec sleep 600 ;;
job) echo $$ >> '%[1]s'; kill -INT $PPID; exec sleep 600 ;;
esac`, pids))
	cmd := benchCommand(t, benchmark, "--students", "60", "--compare", other)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 130 {
		t.Errorf("got %v, want exit code 130: %s", cmd.ProcessState, out)
	}
	text, _ := os.ReadFile(pids)
	var cluster, client int
	if _, err := fmt.Sscan(string(text), &cluster, &client); err != nil {
		t.Fatal(err)
	}
	if syscall.Kill(cluster, 0) == nil || syscall.Kill(client, 0) == nil {
		t.Errorf("the cluster (%d) or the client (%d) still runs", cluster, client)
	}
}

func TestBenchJob_ExplainsErrors(t *testing.T) {
	t.Parallel()
	log := writeScript(t, "this is not an event log")
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"--students", "3"}, 2, "--students is 3"},
		{[]string{"--count", "0"}, 2, "--count is 0"},
		{[]string{"--events", "nowhere.csv"}, 2, "nowhere.csv"},
		{[]string{"--events", os.DevNull}, 2, "not a regular file"},
		{[]string{"--events", log, "--students", "60"}, 2, "cannot be combined"},
		{[]string{"--events", log, "--interleaved"}, 2, "cannot be combined"},
		{[]string{"--compare", "./nowhere"}, 2, "--compare ./nowhere"},
		{[]string{"--compare", writeScript(t, "echo hello")}, 1, "not a working cohort binary"},
		{[]string{"--duckdb-python", writeScript(t, "echo no module duckdb >&2; exit 1")}, 1, "no module duckdb"},
		{[]string{"--events", log}, 1, "--student COLUMN"},
	} {
		cmd := benchJob(t, c.args...)
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != c.code || !bytes.Contains(out, []byte(c.want)) {
			t.Errorf("%v: got %v and %q, want exit code %d and %q", c.args, cmd.ProcessState, out, c.code, c.want)
		}
	}
}

func TestBench_PrintsATableOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		open  func() (*os.File, *os.File, error)
		flags []string
		table bool
	}{
		{openTerminal, nil, true},
		{openTerminal, []string{"-o", "lines"}, false},
		{os.Pipe, nil, false},
		{os.Pipe, []string{"-o", "table"}, true},
	} {
		reader, writer, err := c.open()
		if err != nil {
			t.Fatal(err)
		}
		args := append([]string{"cohort", "bench", "data", "--students", "30", "--answers", "9", "--count", "1", "--threads", "1"}, c.flags...)
		code := make(chan int)
		go func() {
			exit := cli.Main(t.Context(), args, nil, writer, io.Discard, nil)
			_ = writer.Close()
			code <- exit
		}()
		out, _ := io.ReadAll(reader) // reading a closed terminal fails with EIO
		_ = reader.Close()
		table, lines := regexp.MustCompile(`\d [mµn]?s +[\d,.]+ answers/s`).Match(out), bytes.Contains(out, []byte(" ns/op "))
		if exit := <-code; exit != 0 || table != c.table || lines == c.table {
			t.Errorf("%v: got exit code %d and\n%s\nwant a table: %v", c.flags, exit, out, c.table)
		}
	}
}
