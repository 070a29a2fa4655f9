//go:build linux

package systemtest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/crontest"
	"cohort/dataplane/support/poll"
)

// exportedLog returns a log of 60 students, the first of whom has the given ID, and a file with their folds.
func exportedLog(first string) (log, folds string) {
	log = "user_id,problem_id,skill_id,correct,order_id,id,school\n"
	folds = "user_id,fold\n"
	for k := range 60 {
		student := fmt.Sprint("s", k)
		if k == 0 {
			student = first
		}
		folds += fmt.Sprintf("%s,%d\n", student, 1+k%5)
		for n := range 12 {
			log += fmt.Sprintf("%s,q%d,k%d,%d,%d,a%[5]d,north\n", student, n, n%3, (k+n*n)%3%2, 1+100*n+k)
		}
	}
	return log, folds
}

func exportingPipeline(t *testing.T, name, log, more string) string {
	t.Helper()
	return write(t, "job.yaml", fmt.Sprintf(`name: %s
kind: pipeline
data: {events: %q, columns: {id: id, groups: [school]}}
model: {kind: rekt}
train: {epochs: 1}
%s
`, name, write(t, "log.csv", log), more))
}

// selectIDs returns the sorted IDs of the rows of a CSV file for which keep returns true.
func selectIDs(text string, keep func(row map[string]string) bool) (ids []string) {
	lines := must(csv.NewReader(strings.NewReader(text)).ReadAll())
	for _, line := range lines[1:] {
		row := map[string]string{}
		for k, name := range lines[0] {
			row[name] = line[k]
		}
		if keep(row) {
			ids = append(ids, row["id"])
		}
	}
	slices.Sort(ids)
	return ids
}

const copyingStage = `
stages:
- name: copy
  kind: exec
  exec:
    command: [sh, -c, 'cp a.csv answers; cp s skills; cp e.csv extracted; ls -A .tmp > hidden; printf $COHORT_DATASET > dataset']
    inputs: [{name: a.csv, from: validate/answers, groups: true}, {name: s, from: features/skills}, {name: e.csv, from: extract/answers}]
    outputs: [answers, skills, extracted, hidden, dataset]`

func TestExport_HasTheSplitOfTheEvaluation(t *testing.T) {
	t.Parallel()
	addr := devWith(t, "--workers", "1", "--exec", "sh")
	run := func(args ...string) outcome {
		t.Helper()
		o := cohort(t, "", nil, append(args, "--addr", addr)...)
		if o.code != 0 {
			t.Fatalf("%v: %+v", args, o)
		}
		return o
	}
	checkTested := func(job string) {
		t.Helper()
		got := selectIDs(run("data", "export", job).out, func(row map[string]string) bool { return row["split"] == "test" && row["position"] != "1" })
		want := selectIDs(run("job", "predictions", job).out, func(map[string]string) bool { return true })
		if diff := cmp.Diff(want, got); diff != "" || len(got) == 0 {
			t.Errorf("%s: %d test answers (-predicted +exported):\n%s", job, len(got), diff)
		}
	}
	log, folds := exportedLog("s0")
	dataset := ""
	for name, split := range map[string]string{
		"hashed": "{seed: 7}",
		"timed":  "{by: time, test: 0.3}",
		"folded": fmt.Sprintf("{file: %q, column: fold, test: 2, valid: 3}", write(t, "folds.csv", folds)),
	} {
		job := final(t, run("job", "run", exportingPipeline(t, name, log, "split: "+split+copyingStage), "-o", "json"))
		checkTested(name)
		dataset = outputOf(job, "validate", "dataset")
		for output, want := range map[string]string{
			"answers":   run("data", "export", name, "--with-groups").out,
			"skills":    run("feature", "export", name, "--table", "skills", "-o", "parquet").out,
			"extracted": run("data", "export", outputOf(job, "extract", "dataset")[:12]).out,
			"hidden":    "",
			"dataset":   dataset,
		} {
			if outputOf(job, "copy", output) != lake.Hash([]byte(want)) {
				t.Errorf("%s: the command's file %s differs from %.200q", name, output, want)
			}
		}
	}
	run("job", "run", write(t, "train.yaml", "name: plain\nsplit: {by: time, test: 0.1}\ntrain: {epochs: 1}\ndata: {events: dataset:"+dataset+"}"))
	checkTested("plain")

	daily := write(t, "daily.yaml", fmt.Sprintf("name: daily\nkind: features\nschedule: {cron: %q}\nsplit: {by: time, test: 0.3}\ndata: {events: %q, columns: {id: id}}",
		crontest.Daily(), write(t, "log.csv", log)))
	run("job", "run", daily)
	run("job", "run", daily, "--set", "split.test=0.6")
	if run("data", "export", "daily").out != run("data", "export", "timed").out {
		t.Error("the scheduled feature job's answers differ from those of a pipeline with the same split")
	}
}

func TestExport_ExplainsWrongRequests(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	log, _ := exportedLog("s0")
	cohort(t, "", nil, "data", "import", write(t, "log.csv", log), "--name", "log", "--addr", url).expect(t, 0, "")
	cohort(t, "{name: g, kind: graph, stages: [{name: n, kind: noop}]}", nil, "job", "run", "-", "--addr", url).expect(t, 0, "")
	dir := t.TempDir()
	for command, want := range map[string]string{
		"data export nothing --to DIR/a.csv":        `no job or dataset "nothing"`,
		"data export g --to DIR/a.csv":              "without a cleaned dataset",
		"data export log --with-groups":             "data.columns.groups",
		"data export log --to DIR":                  "is a directory",
		"data export log --to DIR/no/a.csv":         "--to",
		"data export log --to DIR/a.csv.gz":         "neither .parquet nor .csv",
		"data export log --to DIR/a.csv -o parquet": "--output is parquet",
		"data export log --to s3://bucket/a.csv":    "local file",
		"feature export log":                        "feature set",
	} {
		o := cohort(t, "", nil, strings.Fields(strings.ReplaceAll(command, "DIR", dir)+" --addr "+url)...)
		if o.code == 0 || !strings.Contains(o.err, want) {
			t.Errorf("%s: got %+v, want an error with %q", command, o, want)
		}
	}
	if left := must(os.ReadDir(dir)); len(left) > 0 {
		t.Errorf("got the files %v, want none", left)
	}

	for input, want := range map[string]string{
		"{name: a, from: validate/rows}":                "it has answers, dataset, lossless, profile, quarantine, report",
		"{name: a.json, from: features/users}":          `inputs[0].name "a.json"`,
		"{name: a, from: features/users, groups: true}": "inputs[0].groups",
	} {
		job := exportingPipeline(t, "j", log, "stages: [{name: s, kind: exec, exec: {command: [sh], inputs: ["+input+"]}}]")
		cohort(t, "", nil, "job", "validate", job).expect(t, 1, want)
		cohort(t, "", nil, "job", "run", job, "--addr", url).expect(t, 1, want)
	}
}

// printingStages print a student's first row, directly and from another command's file. The last stage then fails.
const printingStages = `stages:
- {name: public, kind: exec, exec: {command: [sh, -c, 'echo harmless']}}
- {name: third, kind: exec, exec: {command: [sh, -c, 'echo predicted'], inputs: [{name: p, from: evaluate/predictions}]}}
- name: first
  kind: exec
  after: [public, third]
  exec: {command: [sh, -c, 'grep ,a1, a.csv | tee row'], inputs: [{name: a.csv, from: validate/answers}], outputs: [row]}
- {name: second, kind: exec, retries: -1, exec: {command: [sh, -c, 'cat row >&2; exit 3'], inputs: [{name: row, from: first/row}]}}`

func TestExport_IsHiddenFromViewersAndHonoursErasure(t *testing.T) {
	long(t)
	t.Parallel()
	c := newMarkedCluster(t)
	c.worker("w2", c.joinToken(), "exec: [sh]")
	masked := maskedID(c.student)
	c.search.Add("masked id", masked)
	log, _ := exportedLog(c.student)
	for _, job := range []string{"kept", "deleted"} {
		c.run("job", "run", exportingPipeline(t, job, log, printingStages), "--set", "fresh=true").expect(t, 8, "exit code 3")
		poll.Until(t, "both rows in the log", func() bool { return strings.Count(c.run("job", "logs", job).out, masked) == 2 })
	}
	if !strings.Contains(c.run("data", "export", "kept").out, masked) || !strings.Contains(c.run("feature", "export", "kept").out, masked) {
		t.Fatal("the exports lack the student before the erasure")
	}
	poll.Until(t, "the download in the audit trail", func() bool {
		return strings.Contains(c.run("audit", "tail", "--since", "1h").out, "feature table users of dataset")
	})

	viewer := c.run("token", "create", "v", "--role", "viewer").out
	c.checkRoutes("viewer", viewer)
	if got := string(c.get(viewer, "/v1/features/kept/tables/users?format=csv")); strings.Contains(got, masked) {
		t.Errorf("a viewer got the features %.200q", got)
	}
	checkConsoleReplaced(t, string(c.get(viewer, "/v1/jobs/kept/logs")), privacy.HiddenConsole)

	c.run("job", "delete", strings.Fields(c.run("job", "list", "-q").out)[0]).expect(t, 0, "")
	c.run("student", "forget", c.student).expect(t, 0, "")
	if strings.Contains(c.run("job", "logs", "kept").out+c.run("data", "export", "kept").out, masked) {
		t.Error("the log or the export shows the student after the erasure request")
	}
	c.forget()
	c.checkErased("after the erasure")
	checkConsoleReplaced(t, c.run("job", "logs", "kept").out, "was deleted, because a student was erased")
	if got := strings.Count(c.run("data", "export", "kept").out, "\n"); got != 1+59*12 {
		t.Errorf("got %d lines after the erasure, want the answers of 59 students", got)
	}
	want := []string{
		"stage third: predictions", "stage first: answers", "stage third: predictions", "stage first: answers",
		"download: answers", "download: feature table users",
	}
	if diff := cmp.Diff(want, c.certifiedExports()); diff != "" {
		t.Errorf("exports in the certificate (-want +got):\n%s", diff)
	}
}

// checkConsoleReplaced checks that a pipeline's log has a notice instead of any console output, and still has the training's lines.
func checkConsoleReplaced(t *testing.T, log, notice string) {
	t.Helper()
	for text, want := range map[string]bool{wire.StdoutPrefix: false, wire.StderrPrefix: false, notice: true, "epoch done": true} {
		if got := strings.Contains(log, text); got != want {
			t.Errorf("log contains %q = %t, want %t:\n%s", text, got, want, log)
		}
	}
}

// certifiedExports returns the location and table of each export in the student's erasure certificate.
func (c *markedCluster) certifiedExports() (all []string) {
	c.t.Helper()
	path := filepath.Join(c.t.TempDir(), "certificate.json")
	poll.Until(c.t, "a certificate", func() bool { return c.run("student", "certificate", c.student, "--to", path).code == 0 })
	var signed struct{ Certificate wire.ErasureCertificate }
	if err := json.Unmarshal(must(os.ReadFile(path)), &signed); err != nil {
		c.t.Fatal(err)
	}
	for _, e := range signed.Certificate.Exports {
		table, _, _ := strings.Cut(e.Content, " of dataset")
		all = append(all, e.Location+": "+table)
	}
	return all
}

// Behind an HTTP/1.0 proxy, only the gzip trailer shows that a download is complete.
func TestDownloads_HaveAGzipTrailer(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	log, _ := exportedLog("s0")
	file := exportingPipeline(t, "framed", log, "")
	job := final(t, cohort(t, "", nil, "job", "run", file, "-o", "json", "--addr", url))
	for _, path := range []string{
		"/v1/datasets/" + outputOf(job, "validate", "dataset") + "/answers",
		"/v1/jobs/" + job.ID + "/predictions",
	} {
		r, err := http.Get(url + path + "?format=csv")
		if err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close() // only the headers matter
		if !r.Uncompressed {
			t.Errorf("%s: got a plain response with status %d, want gzip", path, r.StatusCode)
		}
	}
}
