package systemtest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
)

// forgetting is a test cluster for erasure. Tests search its data directory for a student's plain and masked IDs.
type forgetting struct {
	t      *testing.T
	url    string
	dir    string
	search *atresttest.Search
}

func (f *forgetting) start() {
	f.t.Helper()
	f.dir = f.t.TempDir()
	f.url = startClusterOf(f.t, node.Config{Workers: 1, DataDir: f.dir, Retention: wire.Retention{Grace: time.Second}}).URL()
}

func (f *forgetting) run(args ...string) outcome {
	f.t.Helper()
	o := cohort(f.t, "", nil, append(args, "--addr", f.url)...)
	o.expect(f.t, 0, "")
	return o
}

// checkGone waits until the student is erased, and then searches all files.
func (f *forgetting) checkGone(student string) {
	f.t.Helper()
	f.run("student", "forget", student, "--wait") // if the erasure was already requested, this only waits
	if got := f.search.In(f.t, f.dir); len(got) > 0 {
		f.t.Errorf("she is still in %v", got)
	}
}

func (f *forgetting) callMLflow(line, body string) string {
	f.t.Helper()
	c := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	return callMLflow(f.t, c, f.url, line, body)
}

// logRun logs an MLflow run that has text in a tag and in an artifact. If withData is true, the run lists the cluster's
// dataset as an input.
func (f *forgetting) logRun(text string, withData bool) (id string) {
	f.t.Helper()
	id = regexp.MustCompile(`[0-9a-f]{32}`).FindString(f.callMLflow("POST runs/create", `{"tags": [{"key": "worst", "value": "`+text+`"}]}`))
	digest := "1a2b3c4d"
	if withData {
		digest = regexp.MustCompile(`"digest":"(\w+)"`).FindStringSubmatch(f.callMLflow("POST experiments/search-datasets", `{"experiment_ids": ["0"]}`))[1]
	}
	got := f.callMLflow("PUT /api/2.0/mlflow-artifacts/artifacts/0/"+id+"/artifacts/worst.csv", text) +
		f.callMLflow("POST runs/log-inputs", fmt.Sprintf(`{"run_id": %q, "datasets": [{"dataset": {"name": "events", "digest": %q}}]}`, id, digest))
	if got != "200 {}\n200 {}\n" {
		f.t.Fatal(got)
	}
	return id
}

func (f *forgetting) checkRuns(gone, kept string) {
	f.t.Helper()
	if got := f.callMLflow("GET runs/get?run_id="+gone, ""); !strings.HasPrefix(got, "404") {
		f.t.Errorf("the run with her data: %s", got)
	}
	if got := f.callMLflow("GET /get-artifact?path=worst.csv&run_id="+kept, ""); got != "200 nobody" {
		f.t.Errorf("the artifact of another run: %s", got)
	}
}

// After an erasure, no file contains the student, even after an earlier backup is restored. The retrained production
// model has the same weights as a model from a fresh cluster without the student.
func TestErasure_RemovesStudentFromFilesAndModels(t *testing.T) {
	long(t)
	t.Parallel()
	text, err := os.ReadFile(simulated(t, simulate.Config{Students: 60, Skills: 4, Answers: 10, Seed: 5}))
	if err != nil {
		t.Fatal(err)
	}
	student := "ada-" + rand.Text()
	column := slices.Index(strings.Split(strings.SplitN(string(text), "\n", 2)[0], ","), "user_id")
	rows, others := &strings.Builder{}, &strings.Builder{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(line, ",")
		if fields[column] == "7" {
			fields[column] = student
		} else {
			others.WriteString(line)
		}
		rows.WriteString(strings.Join(fields, ","))
	}
	masked := mask.New([]byte(mask.DefaultKey)).Mask(student)
	f := &forgetting{t: t, search: atresttest.NewSearch(t)}
	f.search.Add("id", student)
	f.search.Add("masked id", masked)
	job := func(name, events string) string {
		return write(t, "job.yaml", pipelineOf(fmt.Sprintf("data: {events: %q}", write(t, name, events)),
			"register: {model: dkt, promote: true}", "gates: {auc: 0.2, accuracy: 0.2, improvement: 0, fold_spread: 0.9}"))
	}

	f.start()
	f.run("job", "run", job("events.csv", rows.String()), "-q")
	api := client.New([]string{f.url}, client.Options{})
	defer api.Close()
	for n := range 3 {
		if _, err := api.SendAttempts(t.Context(), "", student, []wire.Attempt{{ID: fmt.Sprint(n), Skill: "1", Correct: true}}); err != nil {
			t.Fatal(err)
		}
	}
	hers, other := f.logRun(student, true), f.logRun("nobody", false)
	backups := t.TempDir() + "/"
	before := strings.TrimSpace(f.run("operator", "snapshot", "save", backups, "-q").out)
	if got := f.search.In(t, f.dir); len(got) < 3 {
		t.Fatalf("before she is forgotten she is in %v alone", got)
	}
	found, err := api.FindStudents(t.Context(), wire.ForgetStudentsRequest{Students: []wire.StudentToForget{{Student: student}, {Student: "bob"}}})
	if err != nil || len(found.Students) != 2 || found.Students[0].Attempts != 3 || len(found.Students[0].Datasets) == 0 || len(found.Students[1].Datasets) != 0 {
		t.Errorf("found before she is forgotten: %+v, %v", found, err)
	}
	cohort(t, "", nil, "student", "forget", student, "bob", "--addr", f.url).expect(t, 4, `no data was found for student "bob"`)
	f.checkGone(student)
	f.run("operator", "snapshot", "save", backups, "-q") // the backup now also contains the list of erased students
	poll.Until(t, "a certificate", func() bool { return cohort(t, "", nil, "student", "certificate", student, "--addr", f.url).code == 0 })
	after := productionOf(t, f.url, "dkt")
	// Some manifests still refer to erased blobs. A backup must succeed without those blobs, and "operator verify" must
	// not restore them.
	f.run("operator", "snapshot", "save", backups, "-q")
	if got := f.run("operator", "verify", "--from", backups, "-o", "json").out; !strings.Contains(got, `"restored":[]`) {
		t.Errorf("verify after an erasure: got %s, want nothing restored", got)
	}
	f.checkGone(student)
	f.checkRuns(hers, other)
	if got := f.run("student", "certificate", student).out; !strings.Contains(got, "mlflow-artifacts:/0/"+other) || strings.Contains(got, hers) {
		t.Errorf("the certificate does not list the artifacts that remain: %s", got)
	}

	f.start()
	f.run("operator", "snapshot", "restore", backups, "--snapshot", before).expect(t, 0, "repeat that erasure")
	f.checkGone(student)
	f.checkRuns(hers, other)

	f.start()
	f.run("job", "run", job("others.csv", others.String()), "-q")
	if fresh := productionOf(t, f.url, "dkt"); after.Version != 2 || after.WeightsHash != fresh.WeightsHash {
		t.Errorf("version %d has the weights %s, want those of a fresh cluster without her: %s", after.Version, after.WeightsHash, fresh.WeightsHash)
	}
}
