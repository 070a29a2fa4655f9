package systemtest

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/atrest/atresttest"
	"cohort/dataplane/support/poll"
)

// markedCluster is a test cluster with TLS. Tests search its API responses and files for the ID of one student, the
// marked student.
type markedCluster struct {
	*secureCluster
	student string
	admin   string // the admin's token
	search  *atresttest.Search
	client  *http.Client
}

func newMarkedCluster(t *testing.T) *markedCluster {
	t.Helper()
	return markStudentIn(newSecureCluster(t))
}

func markStudentIn(cluster *secureCluster) *markedCluster {
	t := cluster.t
	c := &markedCluster{
		secureCluster: cluster, student: "adamarkedstudent7qzx", search: atresttest.NewSearch(t),
		client: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}},
	}
	t.Cleanup(c.client.CloseIdleConnections)
	c.search.Add("id", c.student)
	c.worker("w1", c.joinToken())
	c.admin = c.run("token", "create", "a", "--role", "admin").out
	return c
}

const markedHeader = "user_id,problem_id,skill_id,correct,timestamp\n"

// school returns a directory with one log file per student, and two files that are not logs. The marked student's file
// has a row without a skill, followed by the given extra rows.
func (c *markedCluster) school(extra string) string {
	dir := filepath.Join(c.t.TempDir(), "school")
	files := map[string]string{"photo-" + c.student + ".png": "not a log", "roster." + c.student: "not a log"}
	for k := range 40 {
		student, rows := fmt.Sprint("bob", k), markedHeader
		if k == 0 {
			student = c.student
			rows += student + ",q1,,1,2024-03-01T09:00:00Z\n" + extra
		}
		for n := range 12 {
			rows += fmt.Sprintf("%s,q%d,s%d,%d,2024-03-01T10:%02d:00Z\n", student, n, n%3, (k+n*n)%3%2, n)
		}
		files["pupil-"+student+".csv"] = rows
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		c.t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			c.t.Fatal(err)
		}
	}
	return dir
}

func (c *markedCluster) get(token, path string) []byte {
	c.t.Helper()
	r, err := http.NewRequest(http.MethodGet, "https://"+c.http[0]+path, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
	response, err := c.client.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close() //nolint:errcheck // read only
	body, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return body
}

// paths returns a path for every GET route in the OpenAPI description, which is generated from the route declarations.
// A route with parameters appears once for each resource that they can refer to.
func (c *markedCluster) paths() []string {
	c.t.Helper()
	var api struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(c.get(c.admin, "/v1/openapi.json"), &api); err != nil || api.Paths["/v1/jobs/{job}"] == nil {
		c.t.Fatalf("the API's description has %d routes: %v", len(api.Paths), err)
	}
	list := func(what string) []string { return strings.Fields(c.run(what, "list", "-q").out) }
	jobs := list("job")
	values := map[string][]string{
		"{job}": jobs, "{id}": slices.Concat(list("data"), list("alert")), "{name}": {"weekly"}, "{model}": {"dkt"},
		"{version}": {"1"}, "{node}": {"w1"}, "{stage}": {"evaluate"},
	}
	parameter := regexp.MustCompile(`\{.*?\}`)
	paths := []string{"/v1/jobs?stages=100", "/v1/compare?job=" + strings.Join(jobs, "&job="), "/v1/alerts?ended=100"}
	var expand func(path string)
	expand = func(path string) {
		name := parameter.FindString(path)
		if name == "" {
			paths = append(paths, path)
			return
		}
		for _, value := range append([]string{"unknown"}, values[name]...) {
			expand(strings.Replace(path, name, value, 1))
		}
	}
	for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
		if api.Paths[path]["get"] != nil {
			expand(path)
		}
	}
	return append(paths, "/api/2.0/mlflow/runs/search?experiment_ids=0", "/api/2.0/mlflow/model-versions/search")
}

func (c *markedCluster) checkRoutes(who, token string) {
	c.t.Helper()
	for _, path := range c.paths() {
		found := map[string]bool{}
		if c.search.Scan(c.get(token, path), found); len(found) > 0 {
			c.t.Errorf("%s: GET %s shows the student's id", who, path)
		}
	}
}

// forget erases the student and waits until the data is gone from every disk. It backdates the blobs,
// because unused blobs are otherwise kept for an hour.
func (c *markedCluster) forget() {
	c.t.Helper()
	c.run("student", "forget", c.student).expect(c.t, 0, "")
	poll.Until(c.t, "the erasure", func() bool {
		var r wire.ForgottenReply
		if err := json.Unmarshal(c.get(c.admin, "/v1/forgotten"), &r); err != nil || len(r.Students) == 0 || r.Students[0].Erased == 0 {
			return false
		}
		old := time.Now().Add(-2 * wire.LeastGrace)
		for _, path := range must(filepath.Glob(filepath.Join(c.dir, "c?", "blobs", "??", "*"))) {
			_ = os.Chtimes(path, old, old) // the blob may have been removed meanwhile
		}
		return len(r.Disks) == 0
	})
}

func (c *markedCluster) checkErased(when string) {
	c.t.Helper()
	c.checkRoutes("admin "+when, c.admin)
	if got := c.search.In(c.t, c.dir); len(got) > 0 {
		c.t.Errorf("%s, the student's id is in %v", when, got)
	}
}

func TestStudentID_IsHiddenFromViewersAndErased(t *testing.T) {
	long(t)
	t.Parallel()
	c := newMarkedCluster(t)
	file := "pupil-" + c.student + ".csv"
	invalid := fmt.Sprintf("%s,q1,s1,%[1]s,2024-03-01T09:01:00Z\n%[1]s,q1,s1,1,%[1]s\n", c.student)
	lake := c.school(invalid)
	job := func(dir string) string {
		return write(t, "job.yaml", pipelineOf(fmt.Sprintf("source: {kind: lake, lake: {url: %q}}", dir), "validate: {drift: false}",
			"data: {columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: timestamp}}",
			"register: {model: dkt}", "gates: {auc: 0.01, accuracy: 0.01, improvement: 0, fold_spread: 0.9}"))
	}
	says := func(o outcome, fails bool, want string) {
		t.Helper()
		if (o.code != 0) != fails || !strings.Contains(o.out+o.err, want) {
			t.Fatalf("got %+v, want a result that says %q (failure: %t)", o, want, fails)
		}
	}
	broken := c.school("")
	if err := os.WriteFile(filepath.Join(broken, file), []byte("user_id,correct,"+c.student+"\n1,1,2\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	says(c.run("data", "import", c.school("")), false, "school/"+file+", row 2")
	says(c.run("data", "import", filepath.Join(c.school(""), file)), false, "events/"+file+", row 2")
	says(c.run("data", "import", c.school(invalid), "--name", "invalid"), true, "school/"+file+", row 3")
	says(c.run("job", "run", job(broken), "--set", "name=broken"), true, file)
	says(c.run("job", "run", job(lake)), false, file+", row 2")
	second := markedHeader + "carl,q1,s1,1,2024-03-02T10:00:00Z\n"
	if err := os.WriteFile(filepath.Join(lake, "pupil-carl.csv"), []byte(second), 0o600); err != nil {
		t.Fatal(err)
	}
	says(c.run("job", "run", job(lake)), false, file+", row 2")

	poll.Until(t, "an alert for the failed job", func() bool { return strings.Contains(string(c.get(c.admin, "/v1/alerts")), "broken") })
	c.checkRoutes("viewer", c.run("token", "create", "v", "--role", "viewer").out)
	c.forget()
	c.checkErased("after the erasure")

	// The next run finds no new data, so it must succeed without the file that the previous run read. The source
	// directory still contains the erased student's files, but no run may reveal the ID.
	if err := os.Remove(filepath.Join(lake, "pupil-carl.csv")); err != nil {
		t.Fatal(err)
	}
	says(c.run("job", "run", job(lake)), false, "pupil-***.csv, row 2")
	says(c.run("job", "run", job(lake), "--set", "fresh=true"), false, "pupil-***.csv, row 2")
	says(c.run("job", "run", job(broken), "--set", "name=broken"), true, "pupil-***.csv")
	c.checkErased("after later extractions")
}

func TestStudentID_InAFilterIsHiddenFromViewers(t *testing.T) {
	long(t)
	t.Parallel()
	c := newMarkedCluster(t)
	job := func(filter, dir string) string {
		return write(t, "job.yaml", pipelineOf(fmt.Sprintf("source: {kind: lake, lake: {url: %q}}", dir), "validate: {drift: false}",
			"data: {columns: {student: user_id, item: problem_id, skill: skill_id, correct: correct, time: timestamp}, filter: ["+filter+"]}",
			`schedule: "@yearly"`, "register: {model: dkt}", "gates: {auc: 0.01, accuracy: 0.01, improvement: 0, fold_spread: 0.9}"))
	}
	file := job(fmt.Sprintf("{column: user_id, drop: [%s]}, {column: problem_id, drop: [q11, %[1]s]}", c.student), c.school(""))
	if o := c.run("job", "run", file); o.code != 0 || !strings.Contains(o.out+o.err, `"`+c.student+`"`) {
		t.Fatalf("got %+v, want a warning that quotes the value", o)
	}
	otherCase := "{column: skill_id, drop: [" + c.student + "]}"
	broken := job(otherCase, c.school("ann,q1,"+strings.ToUpper(c.student)+",1,2024-03-01T09:01:00Z\n"))
	o := c.run("job", "run", broken, "--release", "--set", "name=broken", "--set", "register.model=other", "--set", "course=other")
	if !strings.Contains(o.out+o.err, "but the rows have only") {
		t.Fatalf("got %+v, want an error that quotes the value", o)
	}
	poll.Until(t, "an alert for the failed job", func() bool { return strings.Contains(string(c.get(c.admin, "/v1/alerts")), "broken") })
	viewer := c.run("token", "create", "v", "--role", "viewer").out
	c.checkRoutes("viewer", viewer)

	c.run("apply", "--dry-run", file).expect(t, 0, "")
	asViewer := slices.Concat(c.env, []string{"COHORT_TOKEN=" + strings.TrimSpace(viewer)})
	cohort(t, "", asViewer, "apply", "--dry-run", file).expect(t, 255, "requires the role admin or operator")
}
