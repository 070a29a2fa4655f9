package systemtest

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cohort/cli/docs"
	"cohort/dataplane/support/poll"
	"cohort/dkt/simulate"
)

// examplesOf returns the commands in a page's untagged code blocks, without their comments.
func examplesOf(page string) (all []string) {
	fenced, in := false, false
	for line := range strings.Lines(page) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "```") {
			fenced = !fenced
			in = fenced && line == "```"
			continue
		}
		if line, _, _ = strings.Cut(line, " #"); in && (strings.HasPrefix(line, "cohort ") || strings.HasPrefix(line, "curl ")) {
			all = append(all, strings.TrimSpace(line))
		}
	}
	return all
}

// elsewhere returns the reason why this test does not run an example, or "" if it does.
func elsewhere(line string) string {
	for begin, why := range map[string]string{
		"cohort dev": "a cluster", "cohort coordinator": "a process", "cohort worker": "a process", "cohort bench": "a measurement",
		"cohort login": "it is for a cluster with TLS", "curl --cacert": "it is for a cluster with TLS",
		"cohort operator recover":               "it is for a folder whose coordinator is stopped",
		"cohort operator snapshot restore /mnt": "it is for an empty cluster",
	} {
		if strings.HasPrefix(line, begin) {
			return why
		}
	}
	return ""
}

// The manual's examples run in order, on a cluster that has the scheduled and deployed model that they refer to.
func TestManual_ExamplesRun(t *testing.T) {
	long(t)
	t.Parallel()
	url := startCluster(t, 2).URL()
	events := simulated(t, simulate.Config{Students: 60, Skills: 5, Answers: 12, Seed: 3})
	retrain := strings.Replace(pipelineOf(fmt.Sprintf("data: {events: %q, window: 6}", events), "register: {model: dkt, promote: true}", openGates,
		"deploy: {replicas: 1}", fmt.Sprintf("schedule: {cron: 0 %d * * 1, zone: Europe/Berlin}", distantHour)), "name: weekly", "name: retrain", 1)
	cohort(t, "", nil, "job", "run", write(t, "retrain.yaml", retrain), "--addr", url).expect(t, 0, "")
	u := newUser(t, url)
	poll.Until(t, "the gateway", func() bool { return u.invoke(t.Context()) == nil })

	emptyMLflow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") }))
	defer emptyMLflow.Close()
	ownServers := strings.NewReplacer("localhost:7070", url, "http://mlflow.example.com:5000", emptyMLflow.URL)
	anyURL := regexp.MustCompile(`\w+://[^\s/']+`)
	isForeign := func(address string) bool { return address != url && address != emptyMLflow.URL }

	dir := t.TempDir()
	first := func(list string) string {
		return strings.Fields(cohort(t, "", nil, list, "list", "-q", "--addr", url).out + " none")[0]
	}
	item := strings.Fields(cohort(t, "", nil, "model", "items", "dkt", "-q", "--addr", url).out + " none")[0]
	studentFiles := strings.NewReplacer(
		"class.txt", write(t, "class.txt", "ada\n"), "--to certificates", "--to "+dir, "ada.json", dir+"/ada.json")
	ran := 0
	for _, p := range docs.Pages() {
		if p.Name == "sizing" { // see TestManual_SizingGuideLeadsToNumberOfWorkers
			continue
		}
		for _, line := range examplesOf(p.Text) {
			if why := elsewhere(line); why != "" {
				t.Logf("%s: not run, %s: %s", p.Name, why, line)
				continue
			}
			if line = ownServers.Replace(line); slices.ContainsFunc(anyURL.FindAllString(line, -1), isForeign) {
				t.Errorf("%s: the example would contact a server that this test did not start: %s", p.Name, line)
				continue
			}
			ran++
			if strings.HasPrefix(line, "curl ") {
				curl(t, p.Name, line)
				continue
			}
			line = strings.Replace(line, "resolve algebra q17", "resolve dkt "+item, 1)
			line = studentFiles.Replace(line)
			line, output, _ := strings.Cut(line, " > ")
			words := strings.Fields(strings.NewReplacer("riiid train.csv", "riiid "+presetSamples+"/riiid/train.csv", "log.csv", events, "score algebra", "score dkt", "items algebra", "items dkt", "scores.parquet", dir+"/scores.parquet", "answers.csv", dir+"/answers.csv", "/mnt/backup/cohort/", dir+"/backup/", "train.yaml", dir+"/train.yaml", "JOB", first("job"), "revoke ID", "revoke "+first("token")).Replace(line))[1:]
			var o outcome
			poll.Until(t, "the certificates that the example needs", func() bool {
				o = cohort(t, "", []string{"COHORT_ADDR=" + url}, words...)
				return !strings.Contains(o.err, "missing certificate")
			})
			if o.code != 0 {
				t.Errorf("%s: %s: exit code %d\n%s%s", p.Name, line, o.code, o.out, o.err)
			}
			if output != "" { // the command prints a job file template; fill in the log's path, as a reader would
				text := regexp.MustCompile(`events: \S+`).ReplaceAllString(o.out, "events: "+events)
				if err := os.WriteFile(filepath.Join(dir, output), []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	if ran < 10 {
		t.Errorf("only %d examples were run", ran)
	}
}

// curl sends the HTTP request that a curl command line describes.
func curl(t *testing.T, page, line string) {
	t.Helper()
	m := regexp.MustCompile(`(-X (\w+) )?'?(http://[^\s']+)(.* -d '([^']*)')?`).FindStringSubmatch(line)
	if m == nil {
		t.Errorf("%s: no request: %s", page, line)
	} else if m[4] == "" {
		scrape(t, m[3])
	} else if status, text := send(t, cmp.Or(m[2], http.MethodPost), m[3], "application/json", m[5]); status != http.StatusOK {
		t.Errorf("%s: %s: %d %s", page, line, status, text)
	}
}
