package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// stopGrace is how long a command may take to remove its temporary files after SIGTERM.
const stopGrace = 2 * time.Second

// shell runs the commands of one check.
type shell struct {
	dir string    // the check's working directory and temporary directory
	env []string  // the environment of all commands
	log io.Writer // gets the commands and their output; it must be safe for concurrent use
}

// command is a program with its arguments, and further environment variables.
type command struct {
	args []string
	env  []string
}

// output runs a command and returns its standard output, even if it fails. When output returns, none of the command's
// processes is left, because a process that hangs on the GPU would spoil all later timings.
func (s shell) output(ctx context.Context, c command) ([]byte, error) {
	_, _ = fmt.Fprintln(s.log, "+", strings.Join(slices.Concat(c.env, c.args), " ")) // the log is only an aid
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, c.args[0], c.args[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Env, s.env...)
	cmd.Env = append(cmd.Env, "TMPDIR="+s.dir)
	cmd.Env = append(cmd.Env, c.env...)
	cmd.Stdout = io.MultiWriter(&stdout, s.log)
	cmd.Stderr = io.MultiWriter(&stderr, s.log)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // a process group is not enough, because benchmarks create their own
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopGrace
	if err := cmd.Start(); err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	err := cmd.Wait()
	killSession(cmd.Process.Pid)
	if cmd.ProcessState.Success() && ctx.Err() == nil {
		return stdout.Bytes(), nil
	}
	if reason := lastLine(stderr.String()); reason != "" {
		err = fmt.Errorf("%s (%w)", reason, err)
	}
	return stdout.Bytes(), cmp.Or(context.Cause(ctx), err)
}

// decode runs a command, and decodes its standard output as JSON.
func (s shell) decode(ctx context.Context, c command, into any) error {
	out, err := s.output(ctx, c)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("decode the command's output: %w", err)
	}
	return nil
}

// killSession kills the processes of a session. It needs Linux's /proc to find those outside the leader's process group.
func killSession(id int) {
	_ = syscall.Kill(-id, syscall.SIGKILL) // the group is usually empty already
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if session, err := unix.Getsid(pid); err == nil && session == id {
			_ = syscall.Kill(pid, syscall.SIGKILL) // the process may have exited meanwhile
		}
	}
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return strings.TrimSpace(text[strings.LastIndexByte(text, '\n')+1:])
}
