package chaos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/bench/proxy"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// Coordinator faults, in addition to Kill and Pause.
const (
	Deaf Kind = "deaf"      // the node does not receive its peers' requests
	Mute Kind = "mute"      // the node receives its peers' requests, but its responses do not arrive
	Full Kind = "disk full" // applies only to the coordinator with the small disk
	Lost Kind = "disk lost" // the data directory is deleted, and the node rejoins
)

// quorum is a cluster of three coordinators behind proxies, and two workers that get no faults.
type quorum struct {
	*Cluster
	t     *testing.T
	ctx   context.Context
	net   *proxy.Network
	api   *client.Client
	small string // mount point of the small disk, which holds c3's data directory; empty if not mounted
}

// smallDisk is the mount(8) option for the size of the small disk.
const smallDisk = "size=192m"

// others stands for all of a coordinator's peers in the proxy network, because a coordinator's proxy cannot tell which
// node opened a connection.
const others = "others"

// newQuorum starts the cluster. After c1 has bootstrapped it, c1's configuration gets a join list, so that c1 rejoins
// if it loses its data directory.
func newQuorum(ctx context.Context, t *testing.T, binary string) *quorum {
	t.Helper()
	q := &quorum{t: t, ctx: ctx, net: proxy.New(), Cluster: &Cluster{Binary: binary, Dir: t.TempDir(), nodes: map[string]*process{}}}
	t.Cleanup(func() {
		q.Close()
		if t.Failed() {
			q.Logs(os.Stderr)
		}
		q.must(q.net.Close())
		if q.small != "" {
			q.must(syscall.Unmount(q.small, 0))
		}
	})
	q.mountSmallDisk()
	var behind []string // the proxied API addresses, which coordinators use to reach each other
	var texts []string
	for k := range coordinators {
		ports, err := porttest.Reserve(4)
		q.must(err)
		own, advertised := fmt.Sprintf("127.0.0.%d", 11+k), fmt.Sprintf("127.0.0.%d", 21+k)
		port := func(n int) string { return ports[n][strings.LastIndex(ports[n], ":"):] }
		for _, n := range []int{0, 1} {
			l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", advertised+port(n))
			q.must(err)
			q.net.Serve(l, coordinatorID(k), own+port(n), func(net.Addr) string { return others })
		}
		q.Addrs, behind = append(q.Addrs, own+port(0)), append(behind, advertised+port(0))
		texts = append(texts, fmt.Sprintf("http: %s\nraft: %s\ngossip: %s\nstream: %s\nadvertise: %s\n",
			own+port(0), own+port(1), advertised+port(2), advertised+port(3), advertised))
	}
	q.must(q.configure("c1", "coordinator", texts[0]))
	for k := range 2 {
		q.must(q.configure(WorkerID(k), "worker", fmt.Sprintf("cores: 1\ncoordinators: [%s]\nlisten: 127.0.0.1:0\n", strings.Join(q.Addrs, ", "))))
	}
	q.HTTP, q.api = q.Addrs[0], client.New(q.Addrs, client.Options{Actor: "quorum", Patience: time.Minute})
	q.API = q.api
	t.Cleanup(q.api.Close)
	q.must(q.Start("c1", "w1", "w2"))
	q.until("c1 leads", voters(1))
	for k, text := range texts {
		q.must(q.configureAgain(coordinatorID(k), text+fmt.Sprintf("join: [%s, %s]\n", behind[(k+1)%3], behind[(k+2)%3])))
	}
	q.must(q.Start("c2", "c3"))
	q.until("three voters", voters(3))
	return q
}

func coordinatorID(k int) string { return fmt.Sprint("c", k+1) }

// configureAgain rewrites a coordinator's configuration file without losing track of its running process.
func (q *quorum) configureAgain(id, text string) error {
	old := q.nodes[id]
	if err := q.configure(id, "coordinator", text); err != nil {
		return err
	}
	if old != nil {
		q.nodes[id] = old
	}
	return nil
}

// mountSmallDisk mounts a tmpfs for c3's data directory. This requires root.
func (q *quorum) mountSmallDisk() {
	q.t.Helper()
	dir := filepath.Join(q.Dir, "small")
	q.must(os.Mkdir(dir, 0o700))
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, smallDisk); err != nil {
		q.t.Logf("no disk will be full, since a small one can't be mounted: %v", err)
		return
	}
	q.small = dir
	q.must(os.Mkdir(filepath.Join(dir, "c3"), 0o700))
	q.must(os.Symlink(filepath.Join(dir, "c3"), filepath.Join(q.Dir, "c3")))
}

func (q *quorum) must(err error) {
	q.t.Helper()
	if err != nil {
		q.t.Fatal(err)
	}
}

// until polls the list of coordinators until ok returns true for it.
func (q *quorum) until(what string, ok func(all []wire.Coordinator) bool) {
	q.t.Helper()
	var all []wire.Coordinator
	err := poll.Every(pollInterval).Retry(q.ctx, func() (err error) {
		if all, err = q.api.Coordinators(q.ctx); err == nil && !ok(all) {
			err = errors.New("not yet")
		}
		return err
	})
	if err != nil {
		q.t.Fatalf("%s: waited in vain: %+v, %v", what, all, err)
	}
}

// awaitHealth waits until every coordinator has reached the leader's current index and sees three voters. After that,
// any one data directory can safely be lost. A coordinator that lost its data does not vote until it has caught up.
func (q *quorum) awaitHealth() {
	q.t.Helper()
	target, err := q.api.Status(q.ctx)
	q.must(err)
	for _, addr := range q.Addrs {
		one := client.New([]string{addr}, client.Options{Patience: time.Second})
		defer one.Close()
		err := poll.Every(pollInterval).Retry(q.ctx, func() error {
			s, err := one.Status(q.ctx)
			if err == nil && (s.Index < target.Index || len(s.Peers) < coordinators) {
				err = fmt.Errorf("%s has entry %d of %d, and knows that %v vote", addr, s.Index, target.Index, s.Peers)
			}
			return err
		})
		q.must(err)
	}
}

// act injects the fault of an event, or reverts it if undo is set.
func (q *quorum) act(e Event, undo bool) {
	q.t.Helper()
	id := e.Nodes[0]
	silent := proxy.Condition{Cut: proxy.Silent}
	if undo {
		silent = proxy.Condition{}
	}
	switch e.Kind {
	case Kill:
		if undo {
			q.must(q.Start(id))
		} else {
			q.must(q.Signal(id, syscall.SIGKILL))
		}
	case Pause:
		if undo {
			q.must(q.Signal(id, syscall.SIGCONT))
		} else {
			q.must(q.Signal(id, syscall.SIGSTOP))
		}
	case Deaf:
		q.net.SetOneWay(others, id, silent)
	case Mute:
		q.net.SetOneWay(id, others, silent)
	case Full:
		q.fillDisk(undo)
	case Lost:
		if !undo {
			q.loseDir(id)
		}
	default:
		q.t.Fatalf("event %s is unknown", e)
	}
}

// fillDisk fills the small disk, or frees it if undo is set. If c3 exited while the disk was full, fillDisk restarts
// it, as a service manager would.
func (q *quorum) fillDisk(undo bool) {
	q.t.Helper()
	filler := filepath.Join(q.small, "filler")
	if undo {
		q.must(os.Remove(filler))
		if !q.Runs("c3") {
			q.t.Log("c3 had ended for its full disk")
			q.must(q.Start("c3"))
		}
		return
	}
	f, err := os.Create(filler)
	q.must(err)
	for chunk := make([]byte, 1<<20); err == nil; {
		_, err = f.Write(chunk)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		q.t.Fatal(err)
	}
	q.must(f.Close())
}

// loseDir kills a coordinator, empties its data directory and restarts it.
func (q *quorum) loseDir(id string) {
	q.t.Helper()
	q.awaitHealth()
	q.must(q.Signal(id, syscall.SIGKILL))
	entries, err := os.ReadDir(filepath.Join(q.Dir, id))
	q.must(err)
	for _, e := range entries {
		q.must(os.RemoveAll(filepath.Join(q.Dir, id, e.Name())))
	}
	q.must(q.Start(id))
}

// countLines counts the occurrences of text in the coordinators' logs.
func (q *quorum) countLines(text string) (n int) {
	q.t.Helper()
	for k := range coordinators {
		log, err := os.ReadFile(q.LogFile(coordinatorID(k)))
		q.must(err)
		n += strings.Count(string(log), text)
	}
	return n
}
