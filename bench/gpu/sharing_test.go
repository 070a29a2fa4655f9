//go:build gpu

package gpu

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/envtest"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// holdingJob has a command that records its GPU, and keeps it until the file NAME.release exists.
const holdingJob = `name: %[2]s
kind: graph
stages:
- name: hold
  kind: exec
  exec:
    command: [sh, -c, 'echo "$CUDA_VISIBLE_DEVICES $CUDA_DEVICE_ORDER $LD_LIBRARY_PATH" > "$0.gpu";
      until [ -e "$0.release" ]; do sleep 0.1; done', '%[1]s/%[2]s']
    gpu: 1
`

const trainingJob = `name: training
kind: train
data: {events: events.csv}
model: {kind: rekt}
train: {gpu: 1, epochs: 1, workers: {max: 1}}
`

// cluster is a coordinator and a worker that has two emulated GPUs.
type cluster struct {
	t                 *testing.T
	binary, dir, addr string
	api               *client.Client
	poll              poll.Poller
}

func startCluster(t *testing.T, env ...string) *cluster {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), addr: porttest.Address(t), poll: poll.Every(50 * time.Millisecond).Within(10 * time.Minute)}
	c.binary = buildProgram(t, "cohort/cli/cohort")
	t.Cleanup(envtest.Isolate())

	c.startNode("coordinator", fmt.Sprintf("http: %s, raft: %s, gossip: %s, stream: %s",
		c.addr, porttest.Address(t), porttest.Address(t), porttest.Address(t)))
	env = append(env, "EMULATED_GPUS=2", "EMULATED_GPU=L4")
	// With four cores, the training run waits for a GPU, and not for a core.
	c.startNode("worker", fmt.Sprintf("coordinators: [%s], cores: 4, exec: [sh]", c.addr), env...)
	c.api = client.New([]string{"http://" + c.addr}, client.Options{})
	c.poll.Until(t, "the worker", func() bool {
		nodes, _ := c.api.Nodes(t.Context())
		return len(nodes) == 1
	})
	return c
}

// startNode starts a process with further keys of its configuration file, and stops it when the test ends.
func (c *cluster) startNode(role, keys string, env ...string) {
	c.t.Helper()
	config := c.write(role+".yaml", fmt.Sprintf("{id: %s, data_dir: %s, log: warn, %s}", role, filepath.Join(c.dir, role), keys))
	node := exec.CommandContext(c.t.Context(), c.binary, role, "--config", config)
	node.Env = append(os.Environ(), env...)
	node.Stderr = c.t.Output()
	if err := node.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = node.Wait() }) // the error only says that the context has killed the process
}

func (c *cluster) write(name, text string) (path string) {
	c.t.Helper()
	path = filepath.Join(c.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return path
}

func (c *cluster) run(args ...string) {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), c.binary, args...)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "COHORT_ADDR=http://"+c.addr)
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("cohort %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// awaitStage returns a stage once it meets a condition.
func (c *cluster) awaitStage(job, name string, isReached func(wire.StageView) bool) (stage wire.StageView) {
	c.t.Helper()
	c.poll.Until(c.t, "stage "+name+" of job "+job, func() bool {
		j, _ := c.api.JobStages(c.t.Context(), job, "all")
		if j.Status == wire.Failed {
			c.t.Fatalf("job %s failed: %s", job, j.Reason)
		}
		for _, stage = range j.Stages {
			if stage.Name == name {
				return isReached(stage)
			}
		}
		return false
	})
	return stage
}

// hold starts a command with a whole GPU, and returns the GPU's ordinal and the variables that the command has recorded.
func (c *cluster) hold(name string) (ordinal int, variables string) {
	c.t.Helper()
	c.run("job", "run", "--detach", c.write(name+".yaml", fmt.Sprintf(holdingJob, c.dir, name)))
	c.poll.Until(c.t, "command "+name, func() bool {
		text, _ := os.ReadFile(filepath.Join(c.dir, name+".gpu"))
		variables = strings.TrimSpace(string(text))
		return variables != ""
	})
	return gpuOf(c.awaitStage(name, "hold", isRunning)), variables
}

func isRunning(s wire.StageView) bool { return s.Status == wire.Running }
func isDone(s wire.StageView) bool    { return s.Status == wire.Done }
func gpuOf(s wire.StageView) int      { return s.TaskList[0].Granted.GPUs.First() }

func TestCommands_ShareTwoGPUsWithATrainingRun(t *testing.T) {
	devices := []string{"5", "3"}
	c := startCluster(t, "CUDA_VISIBLE_DEVICES="+strings.Join(devices, ","), "CUDA_DEVICE_ORDER=PCI_BUS_ID")

	held := map[string]int{}
	for _, name := range []string{"first", "second"} {
		ordinal, got := c.hold(name)
		if ordinal == wire.NoGPU {
			t.Fatalf("command %s runs without a GPU, want a GPU", name)
		}
		if want := devices[ordinal] + " PCI_BUS_ID " + os.Getenv("LD_LIBRARY_PATH"); got != want {
			t.Errorf("command %s on GPU %d has the variables %q, want %q", name, ordinal, got, want)
		}
		held[name] = ordinal
	}
	if held["first"] == held["second"] {
		t.Fatalf("both commands have GPU %d, want different GPUs", held["first"])
	}

	c.run("data", "simulate", "events.csv", "--students", "30")
	c.run("job", "run", "--detach", c.write("training.yaml", trainingJob))
	c.awaitStage("training", "shard", isDone)
	waiting := c.awaitStage("training", "train", func(wire.StageView) bool { return true })
	if waiting.Status != wire.Pending {
		t.Fatalf("the training run is %s while the commands have both GPUs, want it pending", waiting.Status)
	}

	c.write("second.release", "")
	trained := c.awaitStage("training", "train", isDone)
	second := c.awaitStage("second", "hold", isDone)
	if got := gpuOf(trained); got != held["second"] {
		t.Errorf("the training run had GPU %d, want the released GPU %d", got, held["second"])
	}
	if trained.Started < second.Ended {
		t.Errorf("the training run started %d ms before the command ended, want no overlap", second.Ended-trained.Started)
	}
	c.write("first.release", "")
	c.awaitStage("first", "hold", isDone)
}
