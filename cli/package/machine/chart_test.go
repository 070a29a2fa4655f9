package machine_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"cohort/cli/package/machine"
)

// object is what the test heeds of an object of Kubernetes.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Replicas int
		Template struct {
			Spec struct{ Containers []struct{ Args []string } }
		}
	}
}

func readChart(t *testing.T) (all []object) {
	t.Helper()
	path := os.Getenv("COHORT_CHART")
	if path == "" {
		t.Skip("COHORT_CHART is not set: the suite helm renders the chart")
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	documents := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var o object
		switch err := documents.Decode(&o); {
		case errors.Is(err, io.EOF):
			return all
		case err != nil:
			t.Fatal(err)
		}
		all = append(all, o)
	}
}

// pod is a pod that runs as a process: at an address of its own in place of a network, with folders in place of volumes.
type pod struct {
	name, address, dir string
	args               []string
}

// podsOf returns the pods of the chart, and writes the files that they mount.
func podsOf(t *testing.T, all []object) (pods []pod) {
	t.Helper()
	files := map[string]string{}
	for _, o := range all {
		maps.Copy(files, o.Data)
		for k := range o.Spec.Replicas {
			pods = append(pods, pod{
				name: fmt.Sprintf("%s-%d", o.Metadata.Name, k), address: fmt.Sprintf("127.0.9.%d", len(pods)+1), dir: t.TempDir(),
				args: o.Spec.Template.Spec.Containers[0].Args,
			})
		}
	}
	for k := range pods {
		p := &pods[k]
		in := []string{"0.0.0.0", p.address, "/data", p.dir + "/data", "/etc/cohort", p.dir, "$(NODE)", p.name}
		for _, other := range pods {
			service := other.name[:strings.LastIndex(other.name, "-")]
			in = append(in, other.name+"."+service+".school.svc", other.address)
		}
		local := strings.NewReplacer(in...)
		for name, text := range files {
			if err := os.WriteFile(filepath.Join(p.dir, name), []byte(local.Replace(text)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		words := make([]string, len(p.args))
		for n, word := range p.args {
			words[n] = local.Replace(word)
		}
		p.args = words
	}
	return pods
}

func (p pod) start(t *testing.T, program string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, p.args...)
	var log bytes.Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // its error is that of the test's context
		if t.Failed() {
			t.Logf("%s: %v\n%s", p.name, cmd.ProcessState, log.String())
		}
	})
}

// The commands of all pods, started at once, form a cluster that trains.
func TestThePodsAreACluster(t *testing.T) {
	pods := podsOf(t, readChart(t))
	program, err := filepath.Abs("../../../bin/cohort")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range pods {
		p.start(t, program)
	}
	dir := t.TempDir()
	cohort := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), program, append(args, "--addr", pods[0].address+":7070")...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			return err.Error() + "\n" + string(out)
		}
		return string(out)
	}
	machine.Until(t, "three coordinators vote", func() bool { return threeVote(cohort("node", "coordinators")) })
	machine.Until(t, "two workers are there", func() bool { return strings.Count(cohort("node", "list"), "ready") == 2 })
	if out, err := exec.CommandContext(t.Context(), program, "data", "simulate", dir+"/events.csv", "--students", "60", "--skills", "5", "--answers", "12").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if err := os.WriteFile(filepath.Join(dir, "small.yaml"), []byte(smallJob), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := cohort("job", "run", "small.yaml"); !strings.Contains(out, "sha256:") {
		t.Errorf("a training with two workers: %s", out)
	}
}
