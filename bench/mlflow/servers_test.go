package mlflow

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/bench/chaos"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

const (
	coordinators = 3
	patience     = 3 * time.Minute // timeout of every wait; Python starts slowly on a busy machine
)

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// installPython installs the Python environment of the interop tests, which includes MLflow, and returns its
// interpreter.
func installPython(tb testing.TB) string {
	tb.Helper()
	install := exec.CommandContext(tb.Context(), "../../.ci/interop/python/install")
	install.Stderr = os.Stderr
	path, err := install.Output()
	must(tb, err)
	return strings.TrimSpace(string(path))
}

// pythonEnv returns the environment for MLflow's programs. It removes the caller's MLFLOW_* variables and disables
// telemetry.
func pythonEnv(more ...string) []string {
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "MLFLOW_") })
	return slices.Concat(env, []string{"MLFLOW_DISABLE_TELEMETRY=true", "DO_NOT_TRACK=1"}, more)
}

// reference is a running "mlflow server" on SQLite.
type reference struct {
	python   string
	url      string
	database string // path of the SQLite file
	log      string // path of the server's log
	workers  int
	ended    chan struct{}
}

// startReference starts MLflow's server without its background jobs, and does not wait until it is ready. The server
// stops when the test ends.
func startReference(tb testing.TB, python string, workers int) *reference {
	tb.Helper()
	ports, err := porttest.Reserve(1)
	must(tb, err)
	host, port, err := net.SplitHostPort(ports[0])
	must(tb, err)
	dir := tb.TempDir()
	r := &reference{
		python: python, url: "http://" + ports[0], database: filepath.Join(dir, "mlflow.db"), log: filepath.Join(dir, "log"),
		workers: workers, ended: make(chan struct{}),
	}
	log, err := os.Create(r.log)
	must(tb, err)
	defer log.Close() //nolint:errcheck // the child process has its own descriptor
	cmd := exec.Command(python, "-m", "mlflow", "server", "--host", host, "--port", port, "--workers", fmt.Sprint(workers),
		"--backend-store-uri", "sqlite:///"+r.database)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = pythonEnv("MLFLOW_SERVER_ENABLE_JOB_EXECUTION=false")
	// The process group lets the cleanup kill the server's workers too. If the test process dies, the server gets
	// SIGTERM and forwards it to them.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	must(tb, cmd.Start())
	go func() {
		defer close(r.ended)
		_ = cmd.Wait() // if the server exits early, awaitWorkers prints its log
	}()
	tb.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // fails if the server has already exited
		<-r.ended
	})
	return r
}

// awaitWorkers waits until all the server's workers have started.
func (r *reference) awaitWorkers(tb testing.TB) {
	tb.Helper()
	poll.Until(tb, "mlflow server", func() bool {
		log, err := os.ReadFile(r.log)
		must(tb, err)
		select {
		case <-r.ended:
			tb.Fatalf("mlflow server has ended:\n%s", log)
		default:
		}
		if strings.Count(string(log), "Application startup complete") < r.workers {
			return false
		}
		reply, err := http.Get(r.url + "/health")
		return err == nil && reply.Body.Close() == nil
	})
}

// cluster is three coordinator processes.
type cluster struct {
	*chaos.Cluster
	token     string // an operator token; empty without TLS
	authority string // path of the CA certificate; empty without TLS
}

func buildBinary(tb testing.TB) string {
	tb.Helper()
	binary, err := chaos.Build(tb.Context(), tb.TempDir())
	must(tb, err)
	return binary
}

// startCluster starts the coordinators, with TLS and tokens if secure is set. They stop when the test ends.
func startCluster(tb testing.TB, binary string, secure bool) *cluster {
	tb.Helper()
	nodes, err := chaos.Layout{Coordinators: coordinators}.Configure(binary, tb.TempDir())
	must(tb, err)
	c := &cluster{Cluster: nodes}
	tb.Cleanup(func() {
		c.Close()
		c.API.Close()
		if tb.Failed() {
			c.Logs(tb.Output())
		}
	})
	if secure {
		c.foundWithTLS(tb)
	} else {
		must(tb, c.Start("c1"))
	}
	must(tb, c.Start("c2", "c3"))
	c.awaitVoters(tb)
	return c
}

// foundWithTLS bootstraps c1 with TLS, and creates an operator token and join tokens for the other coordinators.
func (c *cluster) foundWithTLS(tb testing.TB) {
	tb.Helper()
	c.addSetting(tb, "c1", "tls: {mode: on}")
	must(tb, c.Start("c1"))
	file := filepath.Join(c.Dir, "c1", "admin.token")
	var admin []byte
	poll.Until(tb, "the first admin's token", func() bool {
		admin, _ = os.ReadFile(file) // the file may not exist yet
		return len(admin) > 0
	})
	c.API.Close()
	c.API = client.New(c.Addrs, client.Options{Token: strings.TrimSpace(string(admin))})
	asAdmin := func(args ...string) string {
		out, err := c.Command(tb.Context(), append(args, "--token-file", file)...)
		must(tb, err)
		return out
	}
	c.token = strings.TrimSpace(asAdmin("token", "create", "notebook", "--role", "operator"))
	c.authority = filepath.Join(c.Dir, "ca.pem")
	must(tb, os.WriteFile(c.authority, []byte(asAdmin("operator", "ca", "show")), 0o600))
	for _, id := range []string{"c2", "c3"} {
		join := filepath.Join(c.Dir, id+".token")
		must(tb, os.WriteFile(join, []byte(asAdmin("operator", "join-token", "--role", "coordinator")), 0o600))
		c.addSetting(tb, id, "join_token: file:"+join)
	}
}

func (c *cluster) addSetting(tb testing.TB, id, line string) {
	tb.Helper()
	path := filepath.Join(c.Dir, id+".yaml")
	text, err := os.ReadFile(path)
	must(tb, err)
	must(tb, os.WriteFile(path, append(text, line+"\n"...), 0o600))
}

// awaitVoters waits until all coordinators are live voters, and returns the leader and a follower.
func (c *cluster) awaitVoters(tb testing.TB) (leader, follower wire.Coordinator) {
	tb.Helper()
	poll.Until(tb, "three voters and a leader", func() bool {
		all, _ := c.API.Coordinators(tb.Context()) // an error means that there is no leader
		leader, follower = wire.Coordinator{}, wire.Coordinator{}
		for _, m := range all {
			switch {
			case !m.Voter || !m.Alive:
				return false
			case m.Leader:
				leader = m
			default:
				follower = m
			}
		}
		return len(all) == coordinators && leader.Leader
	})
	return leader, follower
}
