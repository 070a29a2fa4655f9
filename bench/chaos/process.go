package chaos

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"cohort/dataplane/support/host"
)

// A process holds a node's command-line arguments and its current child process.
type process struct {
	args []string
	cmd  *exec.Cmd
	done chan struct{} // closed when the child exits; nil if it was never started
}

func (p process) runs() bool {
	if p.done == nil {
		return false
	}
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// IDs returns the sorted IDs of all nodes, including those that are not running.
func (c *Cluster) IDs() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.nodes))
}

// Runs reports whether a node's process is alive. A paused process counts as alive.
func (c *Cluster) Runs(id string) bool { return c.node(id).runs() }

// Exited reports whether a node was started and its process has ended.
func (c *Cluster) Exited(id string) bool {
	p := c.node(id)
	return p.done != nil && !p.runs()
}

func (c *Cluster) node(id string) process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *c.nodes[id]
}

// LogFile returns the path of the file that receives a node's output.
func (c *Cluster) LogFile(id string) string { return filepath.Join(c.Dir, id+".log") }

// Start starts the given nodes. Their output is appended to ID.log in Dir.
func (c *Cluster) Start(ids ...string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		p := c.nodes[id]
		out, err := os.OpenFile(c.LogFile(id), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return fmt.Errorf("start %s: %w", id, err)
		}
		cmd := exec.Command(c.Binary, p.args...) //nolint:noctx // outlives any one call; Signal and Close end it
		cmd.Dir = c.Dir
		cmd.Env = c.Env
		cmd.Stdout = out
		cmd.Stderr = out
		if err := cmd.Start(); err != nil {
			return errors.Join(fmt.Errorf("start %s: %w", id, err), out.Close())
		}
		done := make(chan struct{})
		p.cmd = cmd
		p.done = done
		go func() {
			defer close(done)
			_ = cmd.Wait()                                           // the exit status is logged below
			_, _ = fmt.Fprintf(out, "ended: %v\n", cmd.ProcessState) // best effort
			_ = out.Close()
		}()
	}
	return nil
}

// Signal sends a signal to a node's process. For SIGKILL, it also waits for the process to exit.
func (c *Cluster) Signal(id string, sig syscall.Signal) error {
	p := c.node(id)
	if err := p.cmd.Process.Signal(sig); err != nil {
		return fmt.Errorf("signal %s: %w", id, err)
	}
	if sig == syscall.SIGKILL {
		c.Wait(id)
	}
	return nil
}

// PID returns the process ID of a node that has been started.
func (c *Cluster) PID(id string) int { return c.node(id).cmd.Process.Pid }

// Terminate stops a node gracefully and waits for it to exit.
func (c *Cluster) Terminate(id string) error {
	if err := c.Signal(id, syscall.SIGTERM); err != nil {
		return err
	}
	c.Wait(id)
	return nil
}

// Wait waits until a node's process has ended.
func (c *Cluster) Wait(id string) { <-c.node(id).done }

// CPU returns the user and system time that a node's process has used, or 0 if it is not running.
func (c *Cluster) CPU(id string) time.Duration {
	if !c.Runs(id) {
		return 0
	}
	return host.CPUTimeOf(c.node(id).cmd.Process.Pid)
}

// PeakMemory returns the maximum resident size of a running node so far, in bytes.
func (c *Cluster) PeakMemory(id string) (int64, error) { return c.readMemory(id, "VmHWM:") }

// AnonymousMemory returns the current resident size of a running node without its mapped files, in bytes.
func (c *Cluster) AnonymousMemory(id string) (int64, error) { return c.readMemory(id, "RssAnon:") }

// readMemory returns a size from proc_pid_status(5), in bytes.
func (c *Cluster) readMemory(id, label string) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.node(id).cmd.Process.Pid))
	var kilobytes int64
	if err == nil {
		_, rest, _ := strings.Cut(string(text), label)
		_, err = fmt.Sscan(rest, &kilobytes)
	}
	if err != nil {
		return 0, fmt.Errorf("read the memory use of %s: %w", id, err)
	}
	return kilobytes << 10, nil
}

// Close kills all running nodes.
func (c *Cluster) Close() {
	for _, id := range c.IDs() {
		if c.Runs(id) {
			_ = c.Signal(id, syscall.SIGKILL) // it may have ended meanwhile
		}
	}
}

// maxLogTail is the maximum number of bytes that Logs prints per node.
const maxLogTail = 64 << 10

// Logs copies the end of every node's output to w, to help diagnose a failed scenario.
func (c *Cluster) Logs(w io.Writer) {
	for _, id := range c.IDs() {
		text, err := os.ReadFile(c.LogFile(id))
		if err == nil {
			_, _ = fmt.Fprintf(w, "--- %s\n%s\n", id, text[max(0, len(text)-maxLogTail):]) // best effort
		}
	}
}
