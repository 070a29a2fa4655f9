package localcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"cohort/cli/exitcode"
)

// quotedLines is the number of log lines that the error of a crashed node quotes. The log itself is deleted with the directory.
const quotedLines = 5

// A process is one run of a node.
type process struct {
	cmd      *exec.Cmd
	isKilled atomic.Bool
	addr     chan string   // receives the HOST:PORT that a coordinator prints once it has started
	exited   chan struct{} // closed after err is set
	err      error         // describes the exit
}

// startProcess runs "cohort ROLE" with the node's configuration file.
func startProcess(config Config, role, id string) (*process, error) {
	logPath := filepath.Join(config.Dir, id+".log")
	log, err := os.OpenFile(logPath, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() //nolint:errcheck // only the child writes to the file

	//nolint:noctx // the process outlives the call; Kill and Close end it
	cmd := exec.Command(config.Binary, role, "--config", id+".yaml", "--until-eof", "--output", "json")
	cmd.Dir = config.Dir
	cmd.Env = []string{"HOME=" + config.Dir, "TMPDIR=" + config.Dir} // the user's variables and settings are for other clusters
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C reaches only the parent, so that it is not taken for a crash
	if _, err := cmd.StdinPipe(); err != nil {            // cmd keeps the pipe open until the child or the parent has exited
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}

	p := &process{cmd: cmd, addr: make(chan string, 1), exited: make(chan struct{})}
	go func() {
		defer close(p.exited)
		p.readOutput(stdout)
		_ = cmd.Wait() // ProcessState describes the exit
		p.err = fmt.Errorf("%s %s ended unexpectedly (%v); its log ends with:\n%s", role, id, cmd.ProcessState, readLastLines(logPath))
		if isInterrupted(cmd.ProcessState) {
			p.err = &exitcode.Error{Code: exitcode.Interrupted, Quiet: true}
		}
		if !p.isKilled.Load() {
			config.OnCrash(p.err)
		}
	}()
	return p, nil
}

// isInterrupted reports whether SIGINT has killed a process. A running node handles that signal, so it came from a Ctrl-C between
// the fork and the creation of the node's process group.
func isInterrupted(state *os.ProcessState) bool {
	if state == nil {
		return false
	}
	status, ok := state.Sys().(syscall.WaitStatus)
	return ok && status.Signal() == syscall.SIGINT
}

// readOutput reads the standard output until the process closes it.
func (p *process) readOutput(stdout io.Reader) {
	var started struct {
		URL string `json:"addr"`
	}
	if json.NewDecoder(stdout).Decode(&started) == nil {
		p.addr <- strings.TrimPrefix(started.URL, "http://")
	}
	_, _ = io.Copy(io.Discard, stdout) // a read error also means that the output has ended
}

// awaitAddr waits until a coordinator has started.
func (p *process) awaitAddr(ctx context.Context) (string, error) {
	select {
	case addr := <-p.addr:
		return addr, nil
	case <-p.exited:
		return "", p.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// killAll sends SIGKILL to all processes before it waits for any, so that they end together.
func killAll(processes []*process) {
	for _, p := range processes {
		p.isKilled.Store(true)
		_ = p.cmd.Process.Kill() // fails only if the process has already exited
	}
	for _, p := range processes {
		<-p.exited
	}
}

func readLastLines(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-quotedLines):], "\n")
}
