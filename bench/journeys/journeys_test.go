//go:build journeys

package journeys

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/porttest"
	"cohort/dataplane/support/tiertest"
)

func TestDemo_RunsAndLeavesNoFiles(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	// The flags shorten the demo. CI's "journeys" suite also runs the full demo, through "make run WORKERS=2".
	out := u.do("demo", "--once", "--epochs", "1", "--set", "tune.trials=2", "--set", "cross_validate.folds=2")
	if !strings.Contains(out, "sha256:") {
		t.Errorf("got %q, want the hash of the weights", out)
	}
	if left, err := os.ReadDir(u.dir); err != nil || len(left) > 0 {
		t.Errorf("the working directory contains %v (%v), want nothing", left, err)
	}
}

const pipeline = `name: weekly
kind: pipeline
data: {events: réponses 1.csv}
model: {kind: rekt}
train: {workers: 2, epochs: 2}
gates: {auc: 0.2, accuracy: 0.2, improvement: 0, quality: false}
register: {model: tutor, promote: true}
deploy: {replicas: 1}
`

func TestCluster_TrainsWithTLSAndIsRestoredFromABackup(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	first := u.startSecureCluster("c", 3, 2)
	u.do("data", "simulate", "réponses 1.csv", "--students", "300")
	u.writeFile("job.yaml", pipeline+"mask: {key: public}\n")
	u.do(first.args("job", "run", "job.yaml")...)
	want := u.do(first.args("model", "verify", "tutor@1")...)
	u.do(first.args("operator", "snapshot", "save", "sauvegarde à froid/")...)

	second := u.startSecureCluster("r", 1, 1)
	u.do(second.args("operator", "snapshot", "restore", "sauvegarde à froid/")...)
	if got := u.do(second.args("model", "verify", "tutor@1")...); got != want {
		t.Errorf("after the restore, model verify prints %q, want %q", got, want)
	}
	u.await(func(out string) bool {
		var d wire.DeploymentView
		return json.Unmarshal([]byte(out), &d) == nil && d.Status == wire.Live && len(d.Versions) == 1 && d.Versions[0].Ready == 1
	}, second.args("deploy", "status", "tutor", "-o", "json")...)
}

// cluster holds the flags that a command needs to connect to a cluster as the admin.
type cluster []string

func (c cluster) args(args ...string) []string { return append(args, c...) }

func (u *user) startSecureCluster(prefix string, coordinators, workers int) cluster {
	u.t.Helper()
	var addrs []string
	startCoordinator := func(config string) {
		ports, err := porttest.Reserve(4)
		must(u.t, err)
		addrs = append(addrs, ports[0])
		u.startNode("coordinator", fmt.Sprint(prefix, len(addrs)),
			fmt.Sprintf("http: %s\nraft: %s\ngossip: %s\nstream: %s\n%s", ports[0], ports[1], ports[2], ports[3], config))
	}
	startCoordinator("tls: {mode: on}\n")
	c := cluster{"--addr", addrs[0], "--token-file", prefix + "1/admin.token"}
	u.await(func(string) bool { return true }, c.args("node", "list")...)
	// The initial admin token is valid for one login. A login that fails to save its credentials must not use it up.
	if out, err := u.try(u.cohort, "login", "--token-file", prefix+"1/admin.token", addrs[0]); err == nil {
		u.t.Fatalf("login succeeded with a read-only home directory: %s", out)
	}
	for _, role := range []string{"coordinator", "worker"} {
		u.writeFile(prefix+"-"+role+".token", u.do(c.args("operator", "join-token", "--role", role)...))
	}
	for range coordinators - 1 {
		startCoordinator(fmt.Sprintf("join: [%s]\njoin_token: file:%s-coordinator.token\n", addrs[0], prefix))
	}
	for k := range workers {
		u.startNode("worker", fmt.Sprint(prefix, "w", k+1),
			fmt.Sprintf("cores: 1\nlisten: 127.0.0.1:0\ncoordinators: [%s]\njoin_token: file:%s-worker.token\n", strings.Join(addrs, ", "), prefix))
	}
	u.await(func(out string) bool { return len(strings.Fields(out)) == workers }, c.args("node", "list", "-q")...)
	u.await(func(out string) bool { return countVoters(out) == coordinators }, c.args("node", "coordinators", "-o", "json")...)
	return c
}

func countVoters(list string) (voters int) {
	var all []wire.Coordinator
	_ = json.Unmarshal([]byte(list), &all) // invalid JSON counts as no voters
	for _, c := range all {
		if c.Voter && c.Alive {
			voters++
		}
	}
	return voters
}

func TestPythonClient_RunsTheExamplesOfTheManual(t *testing.T) {
	t.Parallel()
	tiertest.SkipRepetition(t, "the examples of the suite python, as an unprivileged user")
	u := newUser(t)
	venv := filepath.Join(u.root, "venv")
	python := filepath.Join(venv, "bin", "python")
	pip := run(t, "../..", ".ci/interop/python/install")
	// The links to the interpreter often lead through a home directory that other users cannot read.
	interpreter, err := filepath.EvalSymlinks(pip)
	must(t, err)
	run(t, ".", interpreter, "-m", "venv", "--without-pip", venv)
	run(t, "../..", pip, "-m", "pip", "--python", python, "install", "--quiet", "--no-compile", "pandas", "./cli/python")
	run(t, "../..", "install", "-m", "644", "cli/python/tests/manual.py", "cli/docs/python.md", u.root)
	u.env = append(u.env, "PATH="+filepath.Dir(u.cohort)+":/usr/bin:/bin") // the manual requires the cohort binary to be on PATH
	_, err = u.try(python, filepath.Join(u.root, "manual.py"), filepath.Join(u.root, "python.md"))
	must(t, err)
}
