//go:build journeys

package journeys

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane/support/poll"
)

// nobody is the user and group id that runs the programs when the test runs as root.
const nobody = 65534

// A user runs programs without privileges, with umask 077, a read-only home directory, a time zone east of UTC, and no
// other environment variables. The names of all its directories contain a space and an accent.
type user struct {
	t      *testing.T
	root   string
	dir    string // the working directory
	cohort string // the installed binary
	env    []string
}

func newUser(t *testing.T) *user {
	t.Helper()
	root, err := os.MkdirTemp("", "école 1-") //nolint:usetesting // other users cannot enter t.TempDir
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(root)) })
	must(t, os.Chmod(root, 0o755))
	home := filepath.Join(root, "home")
	u := &user{
		t: t, root: root, dir: filepath.Join(root, "work"), cohort: filepath.Join(root, "bin", "cohort"),
		env: []string{"HOME=" + home, "TZ=Asia/Kolkata"},
	}
	must(t, os.Mkdir(home, 0o555))
	must(t, os.Mkdir(u.dir, 0o700))
	if os.Geteuid() == 0 {
		must(t, os.Chown(u.dir, nobody, nobody))
	}
	run(t, "../..", "make", "install", "BUILD=", "PREFIX="+root)
	return u
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (u *user) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `umask 077 && exec "$@"`, "sh", program}, args...)...)
	cmd.Dir, cmd.Env = u.dir, u.env
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

// try runs a program and returns its standard output.
func (u *user) try(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(u.t.Context(), 3*time.Minute)
	defer cancel()
	cmd := u.command(ctx, program, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(program), strings.Join(args, " "), err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// do runs a cohort command that must succeed.
func (u *user) do(args ...string) string {
	u.t.Helper()
	out, err := u.try(u.cohort, args...)
	must(u.t, err)
	return out
}

// await repeats a cohort command until it succeeds and accept returns true for its output.
func (u *user) await(accept func(out string) bool, args ...string) {
	u.t.Helper()
	poll.Every(200*time.Millisecond).UntilNoError(u.t, "cohort "+strings.Join(args, " "), func() error {
		out, err := u.try(u.cohort, args...)
		if err == nil && accept(out) {
			return nil
		}
		return errors.Join(fmt.Errorf("got %q", out), err)
	})
}

func (u *user) writeFile(name, text string) {
	u.t.Helper()
	cmd := u.command(u.t.Context(), "/bin/sh", "-c", `cat > "$0"`, name)
	cmd.Stdin = strings.NewReader(text)
	must(u.t, cmd.Run())
}

// startNode starts a coordinator or a worker, which runs until the test ends.
func (u *user) startNode(role, id, config string) {
	u.t.Helper()
	u.writeFile(id+".yaml", fmt.Sprintf("id: %s\ndata_dir: ./%[1]s\n%s", id, config))
	var log bytes.Buffer
	cmd := u.command(u.t.Context(), u.cohort, role, "--config", id+".yaml")
	cmd.Stdout, cmd.Stderr = &log, &log
	must(u.t, cmd.Start())
	u.t.Cleanup(func() {
		_ = cmd.Wait() // the test's context has killed it
		if u.t.Failed() {
			u.t.Logf("log of %s:\n%s", id, &log)
		}
	})
}
