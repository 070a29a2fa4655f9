package stream_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"

	"cohort/dataplane/stream"
	"cohort/dataplane/support/poll"
)

// bound is how long a cluster may take to converge to an expected state.
const bound = time.Minute

// trio holds the servers c1 to c3, which may form a cluster.
type trio struct {
	t       *testing.T
	dir     string
	key     string // encryption key for the servers that open creates; may be empty
	log     *slog.Logger
	servers map[string]*stream.Server
}

func newTrio(t *testing.T) *trio {
	t.Helper()
	c := &trio{t: t, dir: t.TempDir(), log: discard(), servers: map[string]*stream.Server{}}
	t.Cleanup(func() {
		for _, s := range c.servers {
			s.Close()
		}
	})
	return c
}

// open creates a server, reusing its directory if it ran before.
func (c *trio) open(name string) *stream.Server {
	c.t.Helper()
	routes, err := (&net.ListenConfig{}).Listen(c.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	s, err := stream.NewServer(stream.ServerConfig{
		Name: name, Dir: filepath.Join(c.dir, name), Key: c.key, Host: "127.0.0.1", Routes: routes, Logger: c.log,
	})
	if err != nil {
		c.t.Fatal(err)
	}
	s.SetMoveTime(3 * time.Second)
	c.servers[name] = s
	return s
}

func (c *trio) stop(name string) {
	c.servers[name].Close()
	delete(c.servers, name)
}

// settle makes the running servers and the servers in down the only members, and waits until all streams are ready. Like a
// coordinator, it repeats Follow and RemoveServers.
func (c *trio) settle(down ...string) {
	c.t.Helper()
	members := map[string]string{}
	for _, name := range down {
		members[name] = ""
	}
	for name, s := range c.servers {
		members[name] = s.Route()
	}
	await(c.t, fmt.Sprint(len(members), " follow"), func() error {
		var all errgroup.Group
		for _, s := range c.servers {
			all.Go(func() error {
				err := s.Follow(c.t.Context(), members)
				err = errors.Join(err, s.RemoveServers(c.t.Context(), members))
				if err != nil || len(down) > 0 {
					return err
				}
				return s.Copied(c.t.Context())
			})
		}
		return all.Wait()
	})
}

// await calls try until it succeeds. It fails the test if that takes longer than bound.
func await(t *testing.T, what string, try func() error) {
	t.Helper()
	start := time.Now()
	poll.Every(20*time.Millisecond).Within(bound).UntilNoError(t, what, try)
	t.Logf("%s after %v", what, time.Since(start).Round(time.Millisecond))
}

// texts reads the whole log of a job.
func texts(ctx context.Context, c *stream.Conn, job string) (lines []string, times []int64, err error) {
	for from := uint64(0); ; {
		page, next, err := c.ReadLog(ctx, job, from, 100, 0)
		if err != nil || len(page) == 0 {
			return lines, times, err
		}
		for _, l := range page {
			lines, times = append(lines, l.Text), append(times, l.Time)
		}
		from = next
	}
}

// holds waits until a log has the wanted lines.
func holds(t *testing.T, c *stream.Conn, job string, want []string) (times []int64) {
	t.Helper()
	await(t, "the log of "+job, func() error {
		got, at, err := texts(t.Context(), c, job)
		if d := cmp.Diff(want, got); err == nil && d != "" {
			err = fmt.Errorf("%s", d)
		}
		times = at
		return err
	})
	return times
}

// settledTrio returns a trio whose servers have formed a cluster.
func settledTrio(t *testing.T) *trio {
	t.Helper()
	if testing.Short() {
		t.Skip("it waits for elections: make test-all runs it")
	}
	c := newTrio(t)
	for _, name := range []string{"c1", "c2", "c3"} {
		c.open(name)
	}
	c.settle()
	return c
}

func TestCluster_SurvivesLossOfAnyOneServer(t *testing.T) {
	t.Parallel()
	c := settledTrio(t)
	away, err := stream.Dial(t.Context(), c.servers["c1"].URL(), nil, discard()) // the client discovers the other servers
	if err != nil {
		t.Fatal(err)
	}
	defer away.Close()
	here := connect(t, c.servers["c2"])
	defer here.Close()
	log := stream.StartAppender(t.Context(), c.servers["c2"], here, discard())
	defer log.Close()

	if err := away.PublishShard(t.Context(), "set", 0, [][]byte{[]byte("x")}); err != nil {
		t.Fatal(err)
	}
	log.Append("j", "j/train/0", []string{"before"})
	log.Settle(t.Context())
	c.stop("c1")
	log.Append("j", "j/train/0", []string{"after"})
	holds(t, here, "j", []string{"before", "after"})
	await(t, "the shard", func() error {
		got, err := away.FetchShard(t.Context(), "set", 0, 1)
		if err == nil && string(got[0]) != "x" {
			t.Fatalf("another shard came: %q", got)
		}
		return err
	})

	c.open("c1") // c1 restarts with a new route port and no known peers
	c.settle()
	c.stop("c3")
	log.Append("j", "j/train/0", []string{"again"})
	holds(t, here, "j", []string{"before", "after", "again"})
}

func TestCluster_KeepsLogsOfStandaloneServer(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	first := c.open("c1")
	c.settle()
	conn := connect(t, first)
	defer conn.Close()
	log := stream.StartAppender(t.Context(), first, conn, discard())
	defer log.Close()
	var want []string
	for k := range 150 {
		want = append(want, fmt.Sprint("line ", k))
	}
	log.Append("j", "j/train/0", want)
	alone := holds(t, conn, "j", want)
	url := first.URL()

	for _, name := range []string{"c2", "c3"} { // add the servers one at a time, as coordinators join in production
		c.open(name)
		c.settle()
	}
	if first.URL() != url {
		t.Errorf("workers know the server at %s, it is at %s", url, first.URL())
	}
	log.Append("j", "j/train/0", []string{"in the cluster"})
	want = append(want, "in the cluster")
	times := holds(t, conn, "j", want)
	if d := cmp.Diff(alone, times[:len(alone)]); d != "" {
		t.Error("the lines have other times:", d)
	}
	c.stop("c1")
	other := connect(t, c.servers["c3"])
	defer other.Close()
	holds(t, other, "j", want)
}

func TestCluster_ExcludesReplacedServerFromQuorum(t *testing.T) {
	t.Parallel()
	c := settledTrio(t)
	conn := connect(t, c.servers["c1"])
	defer conn.Close()
	log := stream.StartAppender(t.Context(), c.servers["c1"], conn, discard())
	defer log.Close()
	log.Append("j", "j/train/0", []string{"of three"})
	holds(t, conn, "j", []string{"of three"})

	c.stop("c3")
	c.open("c4") // replaces c3
	c.settle()
	c.stop("c2") // if c3 were still a member, only two of four servers would be running, which is not a majority
	log.Append("j", "j/train/0", []string{"of three again"})
	holds(t, conn, "j", []string{"of three", "of three again"})
}

func TestCluster_ReplacesServerWhileAnotherIsDown(t *testing.T) {
	t.Parallel()
	t.Run("after the new server joined", func(t *testing.T) { testReplacement(t, true) })
	t.Run("before the new server joined", func(t *testing.T) { testReplacement(t, false) })
}

func testReplacement(t *testing.T, hasJoined bool) {
	t.Helper()
	t.Parallel()
	c := settledTrio(t)
	appendLine := func(at string, want ...string) {
		conn := connect(t, c.servers[at])
		defer conn.Close()
		log := stream.StartAppender(t.Context(), c.servers[at], conn, discard())
		defer log.Close()
		log.Append("j", "j/train/0", want[len(want)-1:])
		holds(t, conn, "j", want)
	}
	c.stop("c2")
	appendLine("c1", "before")
	c.open("c4")
	if hasJoined {
		c.settle("c2")
		poll.Until(t, "c4 is a peer", func() bool { return c.servers["c1"].ClusterSize() == 4 })
	}

	c.stop("c3") // too few servers remain to elect a leader
	c.stop("c1")
	c.open("c1") // no running server knows the name of c2 now
	c.settle("c2")
	appendLine("c4", "before", "after")

	c.open("c2")
	c.settle() // every stream has three replicas again
}

func TestCluster_LastMemberBecomesStandalone(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.open("c1")
	c.open("c2")
	c.settle()
	c.stop("c2")
	for range 2 {
		c.settle()
		conn := connect(t, c.servers["c1"])
		log := stream.StartAppender(t.Context(), c.servers["c1"], conn, discard())
		log.Append("j", "j/train/0", []string{"alone"})
		log.Close()
		conn.Close()
		c.stop("c1")
		c.open("c1")
	}
	c.settle()
	conn := connect(t, c.servers["c1"])
	defer conn.Close()
	holds(t, conn, "j", []string{"alone", "alone"})
}
