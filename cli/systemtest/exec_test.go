//go:build linux

package systemtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	neturl "net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// devWith starts "cohort dev" with additional flags and returns its address.
func devWith(t *testing.T, flags ...string) (addr string) {
	t.Helper()
	addr = porttest.Address(t)
	dev := background(t, append([]string{"dev", "--data-dir", t.TempDir(), "--http", addr}, flags...)...)
	poll.Until(t, "dev", func() bool { return strings.Contains(dev.err.String(), "Press Ctrl-C to stop") })
	t.Cleanup(func() {
		if o := dev.stop(t); o.code != 0 {
			t.Errorf("dev ended with %+v", o)
		}
	})
	return addr
}

// graphOfCommands lists its stages out of order. Two parallel stages read a local file, and a third stage joins their
// outputs.
const graphOfCommands = `name: etl
kind: graph
stages:
- name: join
  kind: exec
  timeout: 1m
  exec:
    command: [sh, -c, 'cat upper lower > all; cat all; echo "token $TOKEN" >&2']
    inputs: [{name: upper, from: up/upper.txt}, {name: lower, from: low/out/lower.txt}]
    outputs: [all]
    env: ['TOKEN=file:%[1]s/token']
    memory_mb: 100
- {name: up, kind: exec, exec: {command: [sh, -c, 'tr a-z A-Z < words > upper.txt'], inputs: [{name: words, from: data/words.txt}], outputs: [upper.txt]}}
- {name: low, kind: exec, exec: {command: [sh, -c, 'mkdir out; tr A-Z a-z < words > out/lower.txt'], inputs: [{name: words, from: data/words.txt}], outputs: [out/lower.txt]}}
`

func TestExec_RunsGraphOfCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{"data/words.txt": "Two Words\n", "token": "very-secret\n", "job.yaml": fmt.Sprintf(graphOfCommands, dir)} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	addr := devWith(t, "--workers", "2", "--exec", "sh")
	o := cohort(t, "", nil, "job", "run", filepath.Join(dir, "job.yaml"), "--addr", addr, "-o", "json")
	o.expect(t, 0, "uploading words.txt")
	done := final(t, o)
	if done.Status != wire.Done || strings.Contains(o.out+o.err, "very-secret") {
		t.Fatalf("got %+v", o)
	}
	for _, s := range done.Stages {
		if s.Name == "join" && (s.Timeout != 60_000 || s.Inputs["upper"] != "up/upper.txt" || len(s.Outputs["all"]) != 64) {
			t.Errorf("stage %+v", s)
		}
	}
	var log outcome
	poll.Until(t, "the log", func() bool {
		log = cohort(t, "", nil, "job", "logs", done.ID, "--addr", addr)
		return strings.Contains(log.out, "token")
	})
	for _, want := range []string{"/join/0  out | TWO WORDS\n", "/join/0  out | two words\n", "/join/0  err | token ***\n"} {
		if !strings.Contains(log.out, want) {
			t.Errorf("log lacks %q: %s", want, log.out)
		}
	}
	if strings.Contains(log.out, "very-secret") {
		t.Errorf("the secret is in %s", log.out)
	}
	// A failing command's error becomes the job's error.
	o = cohort(t, "name: bad\nkind: graph\nstages: [{name: s, kind: exec, retries: -1, exec: {command: [sh, -c, 'echo broken >&2; exit 3']}}]\n", nil,
		"job", "run", "-", "--addr", addr)
	o.expect(t, 8, `stage s failed: exec: sh -c "echo broken >&2; exit 3": exit code 3; "cohort job logs" shows`)
	poll.Until(t, "the command's last output", func() bool {
		return strings.Contains(cohort(t, "", nil, "job", "wait", "bad", "--addr", addr).err, "err | broken")
	})
	o = cohort(t, "name: bad\nkind: graph\nstages: [{name: s, kind: exec, retries: -1, timeout: 200ms, exec: {command: [sh, -c, 'sleep 100 & setsid sleep 100']}}]\n", nil,
		"job", "run", "-", "-q", "--addr", addr)
	o.expect(t, 8, "stage s failed: stage s took longer than 200ms")
	o = cohort(t, "name: bad\nkind: graph\nstages: [{name: s, kind: exec, exec: {command: [python3, x.py]}}]\n", nil,
		"job", "run", "-", "-q", "--addr", addr)
	o.expect(t, 8, `program "python3" is not allowed on this worker; allowed: sh`)
}

func TestExec_WaitsForWorkerThatAllowsCommands(t *testing.T) {
	t.Parallel()
	addr := devWith(t, "--workers", "1")
	id := strings.TrimSpace(cohort(t, "name: n\nkind: graph\nstages: [{name: s, kind: exec, exec: {command: [sh], memory_mb: 3}}]\n", nil,
		"job", "run", "-", "--detach", "-q", "--addr", addr).out)
	o := cohort(t, "", nil, "job", "status", id, "-o", "json", "--addr", addr)
	var j wire.JobView
	if err := json.Unmarshal([]byte(o.out), &j); err != nil {
		t.Fatalf("%+v: %v", o, err)
	}
	const want = "stage s waits for a worker that allows exec stages, with free cores and 3 MB of free memory; no worker allows them"
	if !strings.HasPrefix(j.Reason, want) {
		t.Errorf("reason %q, want the prefix %q", j.Reason, want)
	}
}

func TestExec_ChecksThatInputsExist(t *testing.T) {
	t.Parallel()
	url := startCluster(t, 1).URL()
	graph := func(from, more string) string {
		return "name: n\nkind: graph\nstages:\n- {name: s, kind: exec, exec: {command: [cat], inputs: [{name: a, from: '" + from + "'}]}}\n" + more
	}
	for name, c := range map[string]struct {
		text string
		code int
		want string
	}{
		"no_file":   {graph("no/such.txt", ""), 4, "stages[0].exec.inputs[0].from: stat no/such.txt"},
		"no_blob":   {graph("sha256:"+strings.Repeat("0", 64), ""), 4, "stages[0].exec.inputs[0].from: blob " + strings.Repeat("0", 64) + " does not exist"},
		"no_output": {graph("a/x", "- {name: a, kind: noop}\n"), 1, `stages[0].exec.inputs[0].from "a/x": stage a has no outputs (for a local file, write ./a/x)`},
		"circle":    {graph("a/x", "- {name: a, kind: exec, after: [s], exec: {command: [cat], outputs: [x]}}\n"), 1, `creates a cycle: stage "s" would wait for itself`},
	} {
		t.Run(name, func(t *testing.T) {
			o := cohort(t, c.text, nil, "job", "run", "-", "-q", "--addr", forbidRetries(t, url))
			o.expect(t, c.code, c.want)
			o.oneLine(t)
		})
	}
}

// forbidRetries returns the URL of a proxy for a coordinator. The test fails if a client repeats a
// request that the coordinator has rejected as invalid.
func forbidRetries(t *testing.T, coordinator string) string {
	t.Helper()
	target, err := neturl.Parse(coordinator)
	if err != nil {
		t.Fatal(err)
	}
	var rejected sync.Map
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{DisableKeepAlives: true}
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.StatusCode >= http.StatusBadRequest && r.StatusCode < http.StatusInternalServerError {
			request := r.Request.Method + " " + r.Request.URL.Path
			if _, again := rejected.LoadOrStore(request, true); again {
				t.Errorf("%s was retried after status %d, want no retry", request, r.StatusCode)
			}
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}

func TestWorker_AppliesExecTimeoutFromItsFile(t *testing.T) {
	t.Parallel()
	dir, addr := t.TempDir(), porttest.Address(t)
	coordinator := fmt.Sprintf("{id: c1, data_dir: %s/c1, http: %q, raft: %q, gossip: %q, stream: %q}",
		dir, addr, porttest.Address(t), porttest.Address(t), porttest.Address(t))
	background(t, "coordinator", "--config", write(t, "c.yaml", coordinator))
	worker := fmt.Sprintf("{id: w1, data_dir: %s/w1, coordinators: [%q], exec: [sleep], exec_timeout: 100ms}", dir, addr)
	background(t, "worker", "--config", write(t, "w.yaml", worker))
	poll.Until(t, "the worker", func() bool { return cohort(t, "", nil, "node", "list", "-q", "--addr", addr).out == "w1\n" })

	const job = "{name: hangs, kind: graph, stages: [{name: s, kind: exec, exec: {command: [sleep, '1000']}}]}"
	cohort(t, job, nil, "job", "run", "-", "--addr", addr).expect(t, 8, "100ms, the worker's exec_timeout")
}
