package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/cli/apply"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// writeDir writes files, keyed by relative path, to a temporary directory and returns the directory.
func writeDir(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const webhook = "alerts: {receivers: [{name: chat, kind: webhook, url: 'http://127.0.0.1:9'}]}"

// Applying a directory a second time changes nothing. A typo in one file prevents all changes.
func TestApply_IsIdempotentAndChangesNothingOnInvalidFile(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	files := map[string]string{
		"alerts.yaml": webhook, "serving.yml": "deployment: {model: algebra}", "notes.txt": "no settings", ".git/config.yaml": "x: 1",
		"upload.yaml": "name: weekly\ndata: {events: events.csv}\nschedule: {cron: " + dailyAt(4) + "}\n", "events.csv": "user_id,skill_id,correct\n",
	}
	for k := range 10 {
		files[fmt.Sprint("jobs/", k, ".yaml")] = scheduled(fmt.Sprint("job-", k), dailyAt(4))
	}
	dir := writeDir(t, files)
	run := func(code int, flags ...string) (changes map[string]string, o outcome) {
		t.Helper()
		o = cohort(t, "", nil, append([]string{"apply", "-f", dir, "--addr", url, "-o", "json"}, flags...)...)
		var all []apply.Change
		if err := json.Unmarshal([]byte(o.out), &all); err != nil && o.out != "" || o.code != code {
			t.Fatalf("exit code %d, want %d: %s %s", o.code, code, o.out, o.err)
		}
		changes = map[string]string{}
		for _, c := range all {
			if c.Action != apply.Keep {
				changes[c.What+" "+c.Name] = c.Action
			}
		}
		return changes, o
	}
	rewrite := func(name, old, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Replace(files[name], old, text, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, flags := range [][]string{{"--dry-run"}, nil} {
		changes, _ := run(len(flags), flags...)
		if len(changes) != 13 || changes["schedule job-3"] != apply.Create || changes["alerts settings"] != apply.Create || changes["deployment algebra"] != apply.Wait {
			t.Errorf("%v: %v", flags, changes)
		}
	}
	if changes, _ := run(0); len(changes) != 1 {
		t.Errorf("the second time there are changes: %v", changes)
	}
	for k := range 10 {
		rewrite(fmt.Sprint("jobs/", k, ".yaml"), dailyAt(4), dailyAt(5))
	}
	rewrite("jobs/7.yaml", "schedule", "shedule")
	if _, o := run(1); !strings.Contains(o.err, `unknown key "shedule"`) || show(t, url, "job-1").When.Cron != dailyAt(4) {
		t.Errorf("with a typo: %s", o.err)
	}
	run(255, "--dry-run")
	rewrite("jobs/7.yaml", "name: job-7", "name: job-6")
	if _, o := run(1); !strings.Contains(o.err, "schedule job-6 is also defined in ") {
		t.Errorf("with a name twice: %s", o.err)
	}
	if err := os.Remove(filepath.Join(dir, "jobs/7.yaml")); err != nil {
		t.Fatal(err)
	}
	changes, _ := run(0, "--prune")
	if len(changes) != 11 || changes["schedule job-7"] != apply.Delete || changes["schedule job-6"] != apply.Update || show(t, url, "job-1").When.Cron != dailyAt(5) {
		t.Error(changes)
	}
}

func TestApply_RejectsInvalidDirectories(t *testing.T) {
	t.Parallel()
	for want, files := range map[string]map[string]string{
		"contains no .yaml files":                  {"a.txt": ""},
		"a.yaml: the job has no schedule":          {"a.yaml": "name: once\nkind: graph\nstages: [{name: a, kind: noop}]"},
		"deployment.model is missing":              {"a.yaml": "deployment: {}"},
		"deploy.replicas is 0":                     {"a.yaml": "deployment: {model: m}\ndeploy: {replicas: 0}"},
		"only one file may have an alerts section": {"a.yaml": webhook, "b.yaml": webhook},
		"the deployment of m is also defined in":   {"a.yaml": "deployment: {model: m}", "b.yaml": "deployment: {model: m}"},
		"alerts.receivers[0]":                      {"a.yaml": "alerts: {receivers: [{name: chat, kind: webhook}]}"},
		"a.yaml:2: ":                               {"a.yaml": "name: x\nkind: ["},
		"a job file has at most":                   {"a.yaml": strings.Repeat("#", 1<<20+1)},
	} {
		o := cohort(t, "", nil, "apply", "-f", writeDir(t, files), "--addr", "127.0.0.1:1")
		if o.code != 1 || !strings.Contains(o.err, want) || !strings.Contains(o.err, "nothing was changed") {
			t.Errorf("want %q: exit code %d, %s", want, o.code, o.err)
		}
	}
	cohort(t, "", nil, "apply").expect(t, 2, "needs FOLDER")
}

// Applied alert rules take effect on a coordinator whose configuration file has none. A receiver whose secret cannot be
// resolved is rejected.
func TestApply_ActivatesAlertRules(t *testing.T) {
	t.Parallel()
	told := make(chan struct{}, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { told <- struct{}{} }))
	t.Cleanup(hook.Close)
	address := porttest.Address(t)
	background(t, "coordinator", "--config", write(t, "c.yaml", "id: c\ndata_dir: "+t.TempDir()+"\nhttp: "+address+"\nraft: 127.0.0.1:0\ngossip: "+porttest.Address(t)+"\nstream: "+porttest.Address(t)+"\n"))
	poll.Until(t, "the coordinator", func() bool { return cohort(t, "", nil, "alert", "list", "--addr", address).code == 0 })
	dir := writeDir(t, map[string]string{"alerts.yaml": "alerts:\n  receivers: [{name: hook, kind: webhook, url: '" + hook.URL + "'}]\n  rules: [{name: idle, when: no-workers, for: 1s}]\n"})
	cohort(t, "", nil, "apply", "-f", dir, "--addr", address).expect(t, 0, "")
	select {
	case <-told:
	case <-time.After(time.Minute):
		t.Error("nobody was told")
	}
	wrong := writeDir(t, map[string]string{"alerts.yaml": "alerts: {receivers: [{name: chat, kind: slack, url: 'env:COHORT_NOT_SET'}]}"})
	cohort(t, "", nil, "apply", "-f", wrong, "--addr", address).expect(t, 1, "COHORT_NOT_SET")
}
