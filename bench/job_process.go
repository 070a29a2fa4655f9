package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// sandbox runs programs in a directory, without the user's configuration files and logins. Of the user's environment
// variables, the programs get only those that concern GPUs.
type sandbox struct {
	dir     string
	threads int
}

// command returns a command that is killed, with its children, when ctx ends. It has its own process group, so that Ctrl-C
// reaches only the benchmark, which then cleans up.
func (s sandbox) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir, "GOMAXPROCS=" + strconv.Itoa(s.threads)}
	cmd.Env = append(cmd.Env, gpuVariables(os.Environ())...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// gpuVariables returns the entries of an environment that locate or configure the GPU driver, the emulated driver or the kernels.
func gpuVariables(environment []string) (kept []string) {
	for _, entry := range environment {
		for _, prefix := range []string{"LD_LIBRARY_PATH=", "CUDA_", "COHORT_GPU_", "EMULATED_"} {
			if strings.HasPrefix(entry, prefix) {
				kept = append(kept, entry)
			}
		}
	}
	return kept
}

// output runs a program, and returns its standard output and its CPU time.
func (s sandbox) output(ctx context.Context, program string, args ...string) ([]byte, time.Duration, error) {
	var stderr bytes.Buffer
	cmd := s.command(ctx, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, 0, cmp.Or(ctx.Err(), explainExit(err, stderr.String()))
	}
	return out, cpuTime(cmd), nil
}

// explainExit adds a program's error message to its exit status. It leaves out the frames of a Python traceback.
func explainExit(err error, stderr string) error {
	var message []string
	for line := range strings.Lines(stderr) {
		if !strings.HasPrefix(line, "Traceback") && !strings.HasPrefix(line, " ") && line != "\n" {
			message = append(message, strings.TrimSpace(line))
		}
	}
	if len(message) == 0 {
		return err
	}
	return fmt.Errorf("%s (%w)", strings.Join(message[:min(len(message), 3)], "; "), err)
}

func cpuTime(exited *exec.Cmd) time.Duration {
	return exited.ProcessState.UserTime() + exited.ProcessState.SystemTime()
}

// devCluster is a running "cohort dev" process.
type devCluster struct {
	addr   string
	pid    int
	cmd    *exec.Cmd
	kill   context.CancelFunc
	stdin  io.Closer
	stderr bytes.Buffer
}

// clusterDir is the data directory of a cluster, relative to its sandbox.
const clusterDir = "cluster"

// clusterStartLimit is how long a cluster may take to start.
const clusterStartLimit = 2 * time.Minute

// startDevCluster starts a cluster on a free loopback port. The caller must call stop. If this process is killed, the
// cluster exits because its standard input closes. flags are further flags of "cohort dev".
func startDevCluster(ctx context.Context, s sandbox, binary string, workers int, flags ...string) (*devCluster, error) {
	running, kill := context.WithCancel(ctx)
	c := &devCluster{kill: kill}
	c.cmd = s.command(running, binary, "dev", "--workers", strconv.Itoa(workers), "--data-dir", clusterDir, "--http", "127.0.0.1:0",
		"--until-eof", "--log", "error", "-o", "json", "--quiet")
	c.cmd.Args = append(c.cmd.Args, flags...)
	c.cmd.Stderr = &c.stderr
	stdin, inErr := c.cmd.StdinPipe() // stays open until Wait or shutDown
	c.stdin = stdin
	stdout, outErr := c.cmd.StdoutPipe()
	err := cmp.Or(inErr, outErr)
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}
	defer time.AfterFunc(clusterStartLimit, kill).Stop()
	var ready struct{ Addr string }
	if err := json.NewDecoder(stdout).Decode(&ready); err != nil || ready.Addr == "" {
		_, err = c.stop()
		return nil, cmp.Or(ctx.Err(), err, errors.New("the cluster did not print its address"))
	}
	c.addr = ready.Addr
	c.pid = c.cmd.Process.Pid
	return c, nil
}

// stop kills the cluster, whose data is no longer needed, and returns its CPU time. It returns an error only if the
// cluster has written to standard error.
func (c *devCluster) stop() (time.Duration, error) {
	c.kill()
	return c.wait()
}

// shutDown is like stop, but lets the workers finish their cleanups. It kills a cluster that takes too long.
func (c *devCluster) shutDown() (time.Duration, error) {
	const grace = 20 * time.Second
	defer c.kill()
	defer time.AfterFunc(grace, c.kill).Stop()
	_ = c.stdin.Close() // if that fails, the timer ends the cluster
	return c.wait()
}

func (c *devCluster) wait() (time.Duration, error) {
	err := c.cmd.Wait()
	if err == nil || c.stderr.Len() == 0 {
		return cpuTime(c.cmd), nil
	}
	return cpuTime(c.cmd), explainExit(err, c.stderr.String())
}
