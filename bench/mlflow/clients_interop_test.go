//go:build interop

package mlflow

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// The subtests share one MLflow server, which is slow to start. The import runs first, because it copies all of the
// server's data.
func TestInteropMLflow_IsCompatibleWithRealServer(t *testing.T) {
	server, binary := startReference(t, installPython(t), 1), buildBinary(t)
	server.awaitWorkers(t)
	t.Run("ImportMatchesTheSourceAlsoAfterAKill", func(t *testing.T) { importMatchesTheSource(t, server, binary) })
	t.Run("CohortEndsWithTheSameState", func(t *testing.T) { endsWithTheSameState(t, server, binary) })
}

// endsWithTheSameState runs testdata/scenario.py with the latest MLflow client and the last 2.x client, against
// MLflow's server and against three coordinators. The leader is killed while ten clients are logging. Both servers must
// give the same responses and end in the same state.
func endsWithTheSameState(t *testing.T, theirs *reference, binary string) {
	python, ours := theirs.python, startCluster(t, binary, true)
	for _, c := range []struct{ major, library string }{{"3", ""}, {"2", filepath.Join(filepath.Dir(python), "..", "mlflow2")}} {
		t.Run("client "+c.major, func(t *testing.T) {
			if c.major == "2" && testing.Short() {
				t.Skip("repeats the scenario with an older client: make soak SUITES=interop runs it")
			}
			library := "PYTHONPATH=" + c.library
			undisturbed := startScenario(t, python, "v"+c.major, library, "MLFLOW_TRACKING_URI="+theirs.url)
			undisturbed.resume()
			_, follower := ours.awaitVoters(t)
			disturbed := startScenario(t, python, "v"+c.major, library, "MLFLOW_TRACKING_URI=https://"+follower.HTTP,
				"MLFLOW_TRACKING_TOKEN="+ours.token, "MLFLOW_TRACKING_SERVER_CERT_PATH="+ours.authority)

			disturbed.awaitMidway()
			leader, _ := ours.awaitVoters(t)
			must(t, ours.Signal(leader.ID, syscall.SIGKILL))
			restart := func() { must(t, ours.Start(leader.ID)) }
			if leader.ID == follower.ID { // an unplanned election made the clients' only coordinator the leader, so it was killed
				restart()
			} else {
				defer restart()
			}
			disturbed.resume()

			undisturbed.awaitMidway()
			want, got := undisturbed.result(), disturbed.result()
			if version := want["version"]; !strings.HasPrefix(version, `"`+c.major+".") {
				t.Errorf("the client is %s, want %s.x", version, c.major)
			}
			compare(t, want, got)
		})
	}
	t.Run("the benchmark works", func(t *testing.T) {
		leader, _ := ours.awaitVoters(t)
		measure(t, theirs, ours, leader.HTTP, sizes{runs: 60, calls: 30, bytes: 1 << 20, searches: 1, rounds: 1})
	})
}

// scenario is a running testdata/scenario.py.
type scenario struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Reader
	stderr bytes.Buffer
}

func startScenario(t *testing.T, python, prefix string, env ...string) *scenario {
	t.Helper()
	script, err := filepath.Abs("testdata/scenario.py")
	must(t, err)
	s := &scenario{t: t, cmd: exec.CommandContext(t.Context(), python, script, prefix)}
	// Pickles store sets in hash order, so the hash seed must be fixed.
	s.cmd.Env = pythonEnv(append(env, "PYTHONHASHSEED=0", "MLFLOW_ENABLE_ARTIFACTS_PROGRESS_BAR=false", "OPENBLAS_NUM_THREADS=1")...)
	s.cmd.Dir, s.cmd.Stderr = t.TempDir(), &s.stderr
	s.stdin, err = s.cmd.StdinPipe()
	must(t, err)
	stdout, err := s.cmd.StdoutPipe()
	must(t, err)
	s.stdout = bufio.NewReader(stdout)
	must(t, s.cmd.Start())
	t.Cleanup(func() { _ = s.cmd.Wait() }) // reaps the process if result was not called
	return s
}

// awaitMidway waits until the ten clients are logging.
func (s *scenario) awaitMidway() {
	s.t.Helper()
	if line, _ := s.stdout.ReadString('\n'); line != "midway\n" {
		s.resume()
		s.result()
		s.t.Fatalf("the scenario printed %q", line)
	}
}

// resume lets the ten clients log their last steps.
func (s *scenario) resume() { _ = s.stdin.Close() } // result reports the error if the script has already exited

// result waits for the script to exit, and returns the leaf values of its JSON output, keyed by path.
func (s *scenario) result() map[string]string {
	s.t.Helper()
	text, err := io.ReadAll(s.stdout)
	must(s.t, err)
	if err := s.cmd.Wait(); err != nil {
		s.t.Fatalf("the scenario: %v\n%s", err, &s.stderr)
	}
	var printed map[string]any
	must(s.t, json.Unmarshal(text, &printed))
	values := map[string]string{}
	for key, value := range printed {
		flatten(values, key, value)
	}
	return values
}

// flatten adds each leaf of a JSON value to the map, as text keyed by the leaf's path.
func flatten(values map[string]string, path string, value any) {
	if object, ok := value.(map[string]any); ok && len(object) > 0 {
		for key, v := range object {
			flatten(values, path+" > "+key, v)
		}
	} else if list, ok := value.([]any); ok && len(list) > 0 {
		for k, v := range list {
			flatten(values, fmt.Sprintf("%s[%d]", path, k), v)
		}
	} else {
		values[path] = fmt.Sprintf("%#v", value)
	}
}

const maxDifferences = 200 // the number of differences that compare prints

func compare(t *testing.T, want, got map[string]string) {
	t.Helper()
	paths := maps.Clone(want)
	maps.Copy(paths, got)
	var differences []string
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if want[path] != got[path] {
			differences = append(differences, fmt.Sprintf("%s\n\tmlflow server: %.300s\n\tcohort:        %.300s", path, want[path], got[path]))
		}
	}
	if n := len(differences); n > 0 {
		t.Fatalf("%d of %d values differ:\n%s", n, len(paths), strings.Join(differences[:min(n, maxDifferences)], "\n"))
	}
	t.Logf("%d values are the same", len(paths))
}
