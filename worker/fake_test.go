package worker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/worker/supervise"
)

func TestMain(m *testing.M) {
	if supervise.Asked(os.Args) {
		// Use syscall.Exit, because os.Exit would write coverage messages into the command's output.
		syscall.Exit(supervise.Main(context.Background()))
	}
	goleak.VerifyTestMain(m)
}

// cluster is an in-memory fake coordinator. It holds assignments, serves blocking queries and records the workers'
// reports.
type cluster struct {
	mu            sync.Mutex
	changed       chan struct{}
	index         uint64
	down          bool
	lease         time.Duration
	stream        string // stream address sent to workers
	sessions      []string
	nodes         []wire.Node
	assignments   map[string]wire.Assignment
	views         []wire.TasksReply // canned replies that Tasks returns first
	lost          []wire.TokenOf
	gone          bool
	erased        uint64        // identifies the latest erasure of students; Renew returns it
	cacheErased   uint64        // the erasure that the last renewal reported
	refuse        *wire.Error   // if set, Result rejects results with this error
	gpuUse        []wire.GPUUse // from the last renewal
	renewed       map[wire.TokenOf]time.Time
	results       []wire.TaskResult
	checkpoints   []wire.PutCheckpoint
	epochs        []wire.EpochMetrics
	usages        []wire.PutUsage
	readies       []wire.TaskReady
	roundRequests []wire.RoundRequest
	lines         []string
	last          wire.Progress
	drained       int
	nodeLists     int             // number of calls to Nodes
	peers         []wire.NodeView // the other workers, which Nodes returns
	faults        []string
	versions      []wire.ModelVersion
	promotions    []wire.Promote
	promoted      wire.Outcome // returned by Promote and StartDeployment
}

var errDown = errors.New("connection refused")

func newCluster() *cluster {
	return &cluster{
		changed: make(chan struct{}), index: 10, lease: 5 * time.Second,
		assignments: map[string]wire.Assignment{}, renewed: map[wire.TokenOf]time.Time{},
	}
}

// update runs f under the lock, increments the index, and wakes the blocking queries.
func (c *cluster) update(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	c.index++
	close(c.changed)
	c.changed = make(chan struct{})
}

// assign adds a task with a new token.
func (c *cluster) assign(id string, kind stagekind.Kind, run jobfile.RunKind, settings string) (token uint64) {
	return c.addAssignment(id, wire.Stage{Job: "job", Name: "stage", Kind: kind, Run: run, Settings: []byte(settings)})
}

// assignWith adds a batch task with inputs.
func (c *cluster) assignWith(id string, kind stagekind.Kind, settings string, inputs map[string]string) {
	c.addAssignment(id, wire.Stage{Job: "job", Name: "stage", Kind: kind, Run: jobfile.Batch, Settings: []byte(settings), Inputs: inputs})
}

func (c *cluster) addAssignment(id string, s wire.Stage) (token uint64) {
	c.update(func() {
		token = c.index + 1
		c.assignments[id] = wire.Assignment{
			Task:  wire.Task{ID: id, Status: wire.Running, Token: token, Attempt: 1, Granted: wire.Resources{Cores: 1}},
			Stage: s,
		}
	})
	return token
}

func (c *cluster) check(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if c.down {
		return errDown
	}
	return nil
}

func (c *cluster) RequestRound(ctx context.Context, m wire.RoundRequest) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.roundRequests = append(c.roundRequests, m)
	return c.check(ctx)
}

func (c *cluster) Register(ctx context.Context, n wire.Node) (wire.RegisterReply, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.RegisterReply{}, err
	}
	c.gone = false
	c.sessions = append(c.sessions, n.Session)
	c.nodes = append(c.nodes, n)
	return wire.RegisterReply{Index: c.index, Stream: c.stream, LeaseMS: c.lease.Milliseconds()}, nil
}

func (c *cluster) Tasks(ctx context.Context, _, session string, index uint64, wait time.Duration) (wire.TasksReply, error) {
	deadline := time.NewTimer(wait)
	defer deadline.Stop()
	for {
		c.mu.Lock()
		if err := c.check(ctx); err != nil {
			c.mu.Unlock()
			return wire.TasksReply{}, err
		}
		if session != c.sessions[len(c.sessions)-1] {
			c.mu.Unlock()
			return wire.TasksReply{}, &wire.Error{Code: wire.CodeConflict, Message: "old session"}
		}
		if len(c.views) > 0 {
			v := c.views[0]
			c.views = c.views[1:]
			c.mu.Unlock()
			return v, nil
		}
		reply := wire.TasksReply{Index: c.index}
		for _, a := range c.assignments {
			reply.Assignments = append(reply.Assignments, a)
		}
		changed := c.changed
		c.mu.Unlock()
		if reply.Index > index {
			return reply, nil
		}
		select {
		case <-changed:
		case <-deadline.C:
			return reply, nil
		case <-ctx.Done():
		}
	}
}

func (c *cluster) Renew(ctx context.Context, _ string, r wire.RenewRequest) (wire.RenewReply, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.RenewReply{}, err
	}
	c.gpuUse = r.GPUUse
	c.cacheErased = *r.Erased
	reply := wire.RenewReply{Erased: c.erased, Gone: c.gone || r.Session != c.sessions[len(c.sessions)-1]}
	for _, t := range r.Tasks {
		if a, ok := c.assignments[t.Task]; !ok || a.Task.Token != t.Token {
			reply.Lost = append(reply.Lost, t)
		} else {
			c.renewed[t] = time.Now()
		}
	}
	reply.Lost = append(reply.Lost, c.lost...)
	return reply, nil
}

// checkLease records a test failure if the task has no live lease.
func (c *cluster) checkLease(what string, of wire.TokenOf) {
	if at, ok := c.renewed[of]; !ok || time.Since(at) > c.lease {
		c.faults = append(c.faults, fmt.Sprintf("%s of %v without a lease", what, of))
	}
}

func (c *cluster) Result(ctx context.Context, r wire.TaskResult) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.Outcome{}, err
	}
	c.checkLease("result", wire.TokenOf{Task: r.Task, Token: r.Token})
	c.results = append(c.results, r)
	if c.refuse != nil {
		return wire.Outcome{Code: c.refuse.Code, Error: c.refuse.Message}, nil
	}
	if c.assignments[r.Task].Task.Token == r.Token {
		delete(c.assignments, r.Task)
		c.index++
		close(c.changed)
		c.changed = make(chan struct{})
	}
	return wire.Outcome{Index: c.index}, nil
}

func (c *cluster) PutPlan(_ context.Context, q wire.PutPlan) (wire.Outcome, error) {
	return wire.Outcome{ID: q.Plan}, nil
}

func (c *cluster) Model(_ context.Context, name string, _ uint64, _ time.Duration) (wire.ModelView, uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.versions) == 0 {
		return wire.ModelView{}, 0, &wire.Error{Code: wire.CodeNotFound, Message: "no model " + name}
	}
	return wire.ModelView{List: c.versions}, c.index, nil
}

func (c *cluster) Promote(ctx context.Context, p wire.Promote) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.Outcome{}, err
	}
	c.promotions = append(c.promotions, p)
	return c.promoted, nil
}

func (c *cluster) StartDeployment(_ context.Context, model string, q wire.DeployRequest) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.promotions = append(c.promotions, wire.Promote{Model: model, Version: q.Version}) // the empty Stage field distinguishes a deployment from a promotion
	return c.promoted, nil
}

func (c *cluster) Deployment(context.Context, string, uint64, time.Duration) (wire.DeploymentView, uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	version := c.promotions[len(c.promotions)-1].Version
	return wire.DeploymentView{
		Deployment: wire.Deployment{Routes: []wire.Route{{Version: version, Percent: 100}}},
		Versions:   []wire.DeployedVersion{{Version: version, Percent: 100, Ready: 1}},
	}, c.promoted.Index, nil
}

func (c *cluster) ForgottenIfChanged(context.Context, string) (wire.ForgottenReply, error) {
	return wire.ForgottenReply{Digest: "nobody"}, nil
}

func (c *cluster) SealAttempts(_ context.Context, _ uint64) ([]wire.AttemptSegment, error) {
	return nil, nil
}

func (c *cluster) Checkpoint(ctx context.Context, p wire.PutCheckpoint) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.Outcome{}, err
	}
	c.checkLease("checkpoint", wire.TokenOf{Task: p.Task, Token: p.Token})
	if c.assignments[p.Task].Task.Token != p.Token {
		return wire.Outcome{Code: wire.CodeConflict, Error: "old token"}, nil
	}
	c.checkpoints = append(c.checkpoints, p)
	return wire.Outcome{Index: c.index}, nil
}

func (c *cluster) PutEpochs(ctx context.Context, q wire.PutEpochs) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.Outcome{}, err
	}
	c.checkLease("epochs", wire.TokenOf{Task: q.Task, Token: q.Token})
	c.epochs = append(c.epochs, q.Epochs...)
	return wire.Outcome{Index: c.index}, nil
}

func (c *cluster) Progress(ctx context.Context, p wire.Progress) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return err
	}
	c.lines = append(c.lines, p.Lines...)
	c.last = p
	return nil
}

func (c *cluster) Ready(ctx context.Context, q wire.TaskReady) (wire.Outcome, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return wire.Outcome{}, err
	}
	c.checkLease("readiness", wire.TokenOf{Task: q.Task, Token: q.Token})
	if c.assignments[q.Task].Task.Token != q.Token {
		return wire.Outcome{Code: wire.CodeConflict, Error: "old token"}, nil
	}
	c.readies = append(c.readies, q)
	return wire.Outcome{Index: c.index}, nil
}

func (c *cluster) Nodes(context.Context) ([]wire.NodeView, error) {
	var peers []wire.NodeView
	c.update(func() { peers, c.nodeLists = c.peers, c.nodeLists+1 })
	return peers, nil
}

func (c *cluster) Drain(ctx context.Context, _ string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.check(ctx); err != nil {
		return err
	}
	c.drained++
	return nil
}

// await waits until ok returns true, in simulated or real time.
func (c *cluster) await(t *testing.T, what string, ok func() bool) {
	t.Helper()
	err := poll.Every(5*time.Millisecond).Within(100*time.Second).Wait(t.Context(), func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return ok()
	})
	if err != nil {
		t.Fatalf("%s: %v; %+v", what, err, c)
	}
}

// memoryBlobs is a blob store in memory that can be made to fail.
type memoryBlobs struct {
	mu    sync.Mutex
	blobs map[string][]byte
	fail  []error // errors that the next calls return
	torn  int     // number of upcoming reads that fail halfway through the blob
}

func (m *memoryBlobs) next() error {
	if len(m.fail) == 0 {
		return nil
	}
	err := m.fail[0]
	m.fail = m.fail[1:]
	return err
}

func (m *memoryBlobs) Put(_ context.Context, r io.Reader) (string, int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b, err := io.ReadAll(r)
	if err := errors.Join(err, m.next()); err != nil {
		return "", 0, err
	}
	sum := sha256.Sum256(b)
	hash := hex.EncodeToString(sum[:])
	if m.blobs == nil {
		m.blobs = map[string][]byte{}
	}
	m.blobs[hash] = b
	return hash, int64(len(b)), nil
}

func (m *memoryBlobs) Get(_ context.Context, hash string) (io.ReadCloser, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.next(); err != nil {
		return nil, err
	}
	b, ok := m.blobs[hash]
	if !ok {
		return nil, lake.ErrNotFound
	}
	if m.torn > 0 {
		m.torn--
		return io.NopCloser(io.MultiReader(bytes.NewReader(b[:len(b)/2]), brokenReader{})), nil
	}
	return io.NopCloser(bytes.NewReader(b)), nil
}

type brokenReader struct{}

func (brokenReader) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

func (m *memoryBlobs) Has(_ context.Context, hash string) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.blobs[hash]
	return ok, m.next()
}

// idleListener is a listener whose Accept blocks until Close.
type idleListener struct {
	done chan struct{}
	once sync.Once
}

func newIdleListener() *idleListener              { return &idleListener{done: make(chan struct{})} }
func (q *idleListener) Accept() (net.Conn, error) { <-q.done; return nil, net.ErrClosed }
func (q *idleListener) Close() error              { q.once.Do(func() { close(q.done) }); return nil }

func (q *idleListener) Addr() net.Addr                 { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
func (q *idleListener) String() string                 { return "quiet" }
func noDial(context.Context, string) (net.Conn, error) { return nil, errDown }

func testConfig(t *testing.T, c *cluster) Config {
	return Config{
		ID: "w1", DataDir: t.TempDir(), API: c, Blobs: &memoryBlobs{}, Listener: newIdleListener(), Dial: noDial,
		Resources: wire.Resources{Cores: 2, MemoryMB: 100}, Version: "test",
		Logger: slog.New(slog.DiscardHandler),
	}
}

// startNode starts a node. The test must close it with closeNode.
func startNode(t *testing.T, c *cluster) *Node {
	t.Helper()
	n, err := Start(context.Background(), testConfig(t, c))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// closeNode closes a node, and fails the test if a task published anything without a live lease.
func closeNode(t *testing.T, c *cluster, n *Node) {
	t.Helper()
	if err := n.Close(); err != nil {
		t.Errorf("close: %v", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.faults {
		t.Error(f)
	}
}

// delay waits for d, in simulated or real time.
func delay(d time.Duration) { <-time.After(d) }
