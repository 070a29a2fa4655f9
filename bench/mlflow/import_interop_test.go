//go:build interop

package mlflow

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"

	"cohort/bench/chaos"
	"cohort/coordinator/experiments/mlflow/importer"
	"cohort/dataplane/support/poll"
)

// importMatchesTheSource imports MLflow's server into two clusters. One import runs without interruption. The other is
// killed halfway through its requests and restarted. MLflow's client must then read the same data from all three
// servers.
func importMatchesTheSource(t *testing.T, source *reference, binary string) {
	whole, killed := startCoordinator(t, binary), startCoordinator(t, binary)
	path, err := filepath.Abs("testdata/moving_in.py")
	must(t, err)
	script := exec.CommandContext(t.Context(), source.python, path, source.url, "http://"+whole.HTTP, "http://"+killed.HTTP)
	var log bytes.Buffer
	script.Dir, script.Env, script.Stderr = t.TempDir(), pythonEnv("MLFLOW_SUPPRESS_PRINTING_URL_TO_STDOUT=true", "MLFLOW_ENABLE_ARTIFACTS_PROGRESS_BAR=false"), &log
	resume, err := script.StdinPipe()
	must(t, err)
	output, err := script.StdoutPipe()
	must(t, err)
	must(t, script.Start())
	if line, _ := bufio.NewReader(output).ReadString('\n'); line != "filled\n" {
		_ = resume.Close() // so that the script ends
		t.Fatalf("fill the source: %q, %v\n%s", line, script.Wait(), &log)
	}

	target, err := url.Parse(source.url)
	must(t, err)
	var requests, killAt atomic.Int64
	victim, forward := make(chan *exec.Cmd, 1), httputil.NewSingleHostReverseProxy(target)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == killAt.Load() {
			_ = (<-victim).Process.Kill() // Wait reports the result
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	runImport := func(c *chaos.Cluster) (s importer.Summary) {
		out, err := c.Command(t.Context(), "mlflow", "import", proxy.URL, "-o", "json")
		must(t, err)
		must(t, json.Unmarshal([]byte(out), &s))
		return s
	}
	first := runImport(whole)
	total := requests.Swap(0)
	killAt.Store(total / 2)
	cmd := exec.CommandContext(t.Context(), binary, "mlflow", "import", proxy.URL, "--addr", killed.HTTP)
	must(t, cmd.Start())
	victim <- cmd
	if err := cmd.Wait(); cmd.ProcessState.Exited() {
		t.Fatalf("the import was not killed: %v", err)
	}
	resumed := runImport(killed)
	t.Logf("killed at request %d of %d\nuninterrupted: %+v\nresumed: %+v", total/2, total, first, resumed)
	if first.Runs.Copied != 6 || resumed.Runs.Unchanged == 0 || resumed.Versions.Copied != 2 {
		t.Error("want 6 runs, and a kill between the first run and the registry")
	}
	must(t, resume.Close())
	if err := script.Wait(); err != nil {
		t.Errorf("compare: %v\n%s", err, &log)
	}
}

// startCoordinator starts a single-coordinator cluster, which stops when the test ends.
func startCoordinator(t *testing.T, binary string) *chaos.Cluster {
	t.Helper()
	c, err := chaos.Layout{Coordinators: 1}.Configure(binary, t.TempDir())
	must(t, err)
	t.Cleanup(func() {
		c.Close()
		c.API.Close()
	})
	must(t, c.Start("c1"))
	poll.Until(t, "the feature level", func() bool {
		r, err := http.Get("http://" + c.HTTP + "/api/2.0/mlflow/cohort-import/stamps")
		return err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK
	})
	return c
}
