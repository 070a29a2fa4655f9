package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/cli/docs"
	"cohort/coordinator/wire"
)

// subnet is the prefix of the hosts' addresses. The coordinators' addresses end in 1 to 3, as in the manual, and the
// workers' addresses in 4 and 5.
const subnet = "10.77.0."

// page returns the text of one of the manual's pages.
func page(name string) string {
	pages := docs.Pages()
	return pages[slices.IndexFunc(pages, func(p docs.Page) bool { return p.Name == name })].Text
}

// recipe returns the code blocks in a section of the manual's TLS page. names holds pairs of a string in the manual and
// its replacement.
func recipe(t *testing.T, heading string, names ...string) (blocks []string) {
	t.Helper()
	_, text, found := strings.Cut(page("tls"), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	for k, part := range strings.Split(text, "\n```\n") {
		if k%2 == 1 {
			blocks = append(blocks, strings.NewReplacer(names...).Replace(part))
		}
	}
	if !found || len(blocks) < 2 {
		t.Fatalf("the manual has no such recipe: %q", blocks)
	}
	return blocks
}

// machines is a simulated network, together with a script that wraps the cohort binary. The script runs a coordinator
// or worker on the host of the same name, and all other commands on host c1.
type machines struct {
	*Network
	program string // path of the wrapper script
}

func newMachines(t *testing.T) machines {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	for _, tool := range []string{"ip", "bash", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here", tool)
		}
	}
	n, err := NewNetwork(t.Context(), map[string]string{"c1": subnet + "1", "c2": subnet + "2", "c3": subnet + "3", "w1": subnet + "4", "w2": subnet + "5"})
	if err != nil {
		t.Skipf("no network of its own can be made here: %v", err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	path := filepath.Join(t.TempDir(), "cohort")
	script := fmt.Sprintf(`#!/bin/sh
case "$1" in
coordinator | worker) host=${3%%.yaml} ;;
*) host=c1 ;;
esac
exec ip netns exec "%s$host" %s "$@"
`, n.Namespace(""), binary(t))
	if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return machines{n, path}
}

// shell starts bash in dir and returns a function that types lines into it, as a reader of the manual would. All
// processes that the shell starts are killed when the test ends.
func shell(t *testing.T, dir string) (enter func(lines string)) {
	t.Helper()
	out, err := os.Create(filepath.Join(dir, "shell.log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash") //nolint:noctx // the cleanup below kills its process group
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, out, out, &syscall.SysProcAttr{Setpgid: true}
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the process group exists until Wait reaps the shell
		_ = cmd.Wait()                                      // fails because the shell was killed
		if text, err := os.ReadFile(out.Name()); t.Failed() {
			t.Logf("%s %v", text, err)
		}
		_ = out.Close()
	})
	return func(lines string) {
		if _, err := io.WriteString(in, lines+"\n"); err != nil {
			t.Fatal(err)
		}
	}
}

// A reader follows the manual on five machines that can reach each other only by IP address. The cluster must train on
// two workers, serve, and switch to a new model version.
func TestManual_MultiMachineClusterTrainsAndServes(t *testing.T) {
	needProcesses(t)
	commands := recipe(t, "Start a cluster on several machines", "127.0.0.", subnet, ", tls: {mode: on}", "")
	m, dir := newMachines(t), t.TempDir()
	t.Setenv("PATH", filepath.Dir(m.program)+":"+os.Getenv("PATH"))
	t.Setenv("XDG_CONFIG_HOME", dir)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	s := &site{
		Cluster: &Cluster{Binary: m.program, Dir: dir, Addrs: []string{subnet + "1:7070", subnet + "2:7070", subnet + "3:7070"}},
		t:       t, ctx: ctx, events: filepath.Join(dir, "events.csv"), workers: 2,
	}
	enter := shell(t, dir)
	enter(commands[0])
	s.poll("the first admin's token", func() bool {
		_, err := os.Stat(filepath.Join(dir, "c1", "admin.token"))
		return err == nil
	})
	enter(commands[1])
	s.pollCommand("all nodes", func() bool {
		workers, err := s.Command(ctx, "node", "list", "-q")
		text, fault := s.Command(ctx, "node", "coordinators", "-o", "json")
		var all []wire.Coordinator
		return err == nil && fault == nil && len(strings.Fields(workers)) == 2 && json.Unmarshal([]byte(text), &all) == nil && voters(3)(all)
	})
	for _, more := range commands[2:] {
		enter(more)
	}
	s.pollCommand("files that all name the others", func() bool {
		text, _ := s.Command(ctx, "doctor") // ignore the exit status, because doctor fails even if the machine is merely busy
		return strings.Contains(text, "every coordinator has join addresses, in case it loses its disk")
	})
	s.simulate(5)
	token := strings.TrimSpace(s.do("token", "create", "tutor", "--role", "app"))
	if err := os.WriteFile(filepath.Join(dir, "ca.pem"), []byte(s.do("operator", "ca", "show")), 0o600); err != nil {
		t.Fatal(err)
	}
	for version := 1; version <= 2; version++ {
		s.train(version, gatesOpen, "correct")
		s.do("deploy", "start", fmt.Sprintf("%s@%d", served, version), "-q", "--p99", "0s", "--calibration", "0")
		s.pollCommand("the rollout", func() bool { // only the CLI can reach this network
			d, err := s.Deployment(ctx, served)
			return err == nil && live(version)(d)
		})
		for _, addr := range s.Addrs {
			reply, err := runCommand(ctx, dir, "ip", "netns", "exec", m.Namespace("c1"), "curl", "-sS", "-i", "--cacert", "ca.pem",
				"-H", "Authorization: Bearer "+token, "-H", "Content-Type: application/json", "-d", invocation(1), "https://"+addr+"/invocations")
			if err != nil || !strings.Contains(reply, " 200 ") || !strings.Contains(reply, fmt.Sprintf("Cohort-Version: %d", version)) {
				t.Errorf("%s about version %d: %v %s", addr, version, err, reply)
			}
		}
	}
}
