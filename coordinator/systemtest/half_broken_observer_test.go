package systemtest

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/simnet"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert/notify"
	"cohort/coordinator/ops/doctor"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
)

// symptoms is what operators and applications see of a cluster. The lists hold sorted IDs of nodes. A healthy cluster has
// the zero value.
type symptoms struct {
	Silent               []string // do not respond to /live, and are asked nothing else
	NotReady, NotServing []string
	HasNoLeaderGauge     bool // cohort_raft_leader is 0 everywhere, so the shipped Prometheus rule fires

	RefuseWrites, RefuseReads, RefusePredictions []string // with status 503
	RefuseTracking, RefuseSearches               []string // likewise, for MLflow's writes and reads
	Shed                                         []string // reject attempts with status 429
	Hang                                         []string // do not respond to some request within promptly

	Notices    []string // rules with a firing notice
	EverFaulty []string // had a wire.Coordinator.Fault at some time while they were alive

	DoctorSeesOutage bool
	DoctorSeesTwo    bool     // only two coordinators vote
	DoctorSeesNoLogs bool     // a stream server is not ready
	Blamed           []string // named by the doctor's warnings and failures
}

const (
	// alertTime covers a fault's detection, the next health reports, and the delay of one minute in the default rules.
	alertTime = 2 * time.Minute
	// promptly is the longest wait for a response. It allows for a full admission queue.
	promptly = 12 * time.Second
)

// observedCluster is a simulated cluster of three coordinators with the default timings and the production transport.
type observedCluster struct {
	*simCluster
	machines       machines
	blocksRaftOfC3 atomic.Bool
	buffersAudit   atomic.Bool // the page cache absorbs the writes of the audit trails
	box            *recordingReceiver
	attempts       atomic.Int64

	stopWatching func()
	mu           sync.Mutex // guards the fields below
	everFaulty   map[string]bool
	oldNotices   int
}

// watchedConditions are the alert conditions that a half-broken machine can cause.
func watchedConditions() []string {
	return []string{jobfile.WhenCoordinatorLost, jobfile.WhenTwoVoters, jobfile.WhenQuorumLost, jobfile.WhenDiskFault, jobfile.WhenLinkBroken}
}

func startObservedCluster(t *testing.T) *observedCluster {
	t.Helper()
	c := &observedCluster{machines: newMachines(1), box: &recordingReceiver{}, everFaulty: map[string]bool{}}
	rules := slices.DeleteFunc(jobfile.DefaultAlertRules(), func(r jobfile.AlertRule) bool {
		return !slices.Contains(watchedConditions(), r.When)
	})
	c.simCluster = &simCluster{
		t: t, ids: coordinatorIDs, rules: rules, receivers: []notify.Named{{Receiver: c.box, Name: "box"}}, wrapRaftDial: c.filterRaft,
		configure: func(config *coordinator.Config) {
			c.machines.install(config)
			config.AuditDisk = func() error {
				if c.buffersAudit.Load() {
					return nil
				}
				return c.machines[config.ID].disk.Write()
			}
			config.Timings = consensus.DefaultTimings()
			raftOverTCP(config)
		},
	}
	startSimCluster(c.simCluster, seedtest.Seed(t))
	c.net.Host("application")
	api := c.client("person")
	c.await("the leadership of c1", time.Minute, func() bool {
		_, _ = api.TransferLeadership(t.Context(), "c1") // the next poll tries again
		return c.leader() == "c1" && c.coordinators["c1"].State().Read().Level() == wire.FeatureLevel
	})
	c.writeFor(10 * time.Second)
	c.watchFaults()
	return c
}

func (c *observedCluster) close() {
	c.stopWatching()
	c.simCluster.close()
}

// filterRaft makes the connections to the Raft port of c3 fail while blocksRaftOfC3 is set.
func (c *observedCluster) filterRaft(dial consensus.Dial) consensus.Dial {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil || !strings.HasPrefix(addr, c.net.Host("c3").IP+":") {
			return conn, err
		}
		return filteredConn{conn, &c.blocksRaftOfC3}, nil
	}
}

type filteredConn struct {
	net.Conn
	isBlocked *atomic.Bool
}

func (f filteredConn) Write(p []byte) (int, error) {
	if f.isBlocked.Load() {
		return 0, simnet.ErrUnreachable
	}
	return f.Conn.Write(p)
}

// watchFaults fills everFaulty in the background.
func (c *observedCluster) watchFaults() {
	ctx, cancel := context.WithCancel(c.t.Context())
	api := c.client("person")
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for ctx.Err() == nil {
			all, _ := api.Coordinators(ctx) // the next poll tries again
			c.mu.Lock()
			for _, one := range all {
				if one.Alive && one.Fault != "" {
					c.everFaulty[one.ID] = true
				}
			}
			c.mu.Unlock()
			sleep(time.Second)
		}
	})
	c.stopWatching = func() {
		cancel()
		watcher.Wait()
	}
}

// forgetHistory makes the next observation ignore the earlier notices and faults.
func (c *observedCluster) forgetHistory() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.everFaulty)
	c.oldNotices = len(c.box.all())
}

// send returns the status and the body of a response. The status is 0 if there is no response within promptly.
func (c *observedCluster) send(id, method, path, body string) (status int, text string) {
	transport := &http.Transport{DialContext: c.net.Host("application").Dial, DisableKeepAlives: true}
	ctx, cancel := context.WithTimeout(c.t.Context(), promptly)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+c.net.Host(id).IP+path, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()          //nolint:errcheck // read only
	read, _ := io.ReadAll(response.Body) // a truncated body only lacks the text that the caller looks for
	return response.StatusCode, string(read)
}

func (c *observedCluster) sendAttempt(id string) int {
	status, _ := c.send(id, http.MethodPost, attemptsPath, attemptBody(c.attempts.Add(1)))
	return status
}

// writeFor sends an attempt to the leader every five seconds.
func (c *observedCluster) writeFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); sleep(5 * time.Second) {
		c.sendAttempt(c.leader())
	}
}

// observeAfter returns the symptoms after the cluster has received attempts for a while.
func (c *observedCluster) observeAfter(d time.Duration) (s symptoms) {
	c.writeFor(d)
	s.HasNoLeaderGauge = true
	for _, id := range c.ids {
		c.observeCoordinator(id, &s)
	}
	c.observeDoctor(&s)
	c.mu.Lock()
	defer c.mu.Unlock()
	s.EverFaulty = slices.Sorted(maps.Keys(c.everFaulty))
	for _, notice := range c.box.all()[c.oldNotices:] {
		if rule, _, isFiring := strings.Cut(notice, " firing"); isFiring {
			s.Notices = append(s.Notices, rule)
		}
	}
	slices.Sort(s.Notices)
	s.Notices = slices.Compact(s.Notices)
	return s
}

func (c *observedCluster) observeCoordinator(id string, s *symptoms) {
	if status, _ := c.send(id, http.MethodGet, "/live", ""); status != http.StatusOK {
		s.Silent = append(s.Silent, id)
		return
	}
	note := func(status int, refusers *[]string) {
		switch status {
		case 0:
			s.Hang = append(s.Hang, id)
		case http.StatusServiceUnavailable:
			*refusers = append(*refusers, id)
		}
	}
	for _, r := range []struct {
		method, path, body string
		refusers           *[]string
	}{
		{http.MethodGet, "/ready", "", &s.NotReady},
		{http.MethodGet, "/v1/jobs", "", &s.RefuseReads},
		{http.MethodPost, "/api/2.0/mlflow/experiments/search", `{"max_results": 1}`, &s.RefuseSearches},
		{http.MethodPost, "/api/2.0/mlflow/experiments/create", fmt.Sprintf(`{"name": "e%d"}`, c.attempts.Add(1)), &s.RefuseTracking},
		{http.MethodPost, "/invocations", `{"instances": []}`, &s.RefusePredictions}, // audited even without a model
		{http.MethodGet, "/serving", "", &s.NotServing},                              // an idle trail has not failed yet
	} {
		status, _ := c.send(id, r.method, r.path, r.body)
		note(status, r.refusers)
	}
	status := c.sendAttempt(id)
	note(status, &s.RefuseWrites)
	if status == http.StatusTooManyRequests {
		s.Shed = append(s.Shed, id)
	}
	if _, metrics := c.send(id, http.MethodGet, "/metrics", ""); strings.Contains(metrics, "\ncohort_raft_leader 1\n") {
		s.HasNoLeaderGauge = false
	}
}

var nodeID = regexp.MustCompile(`\b[cw]\d\b`)

// observeDoctor asks c3 first, because most faults affect that coordinator.
func (c *observedCluster) observeDoctor(s *symptoms) {
	report, err := doctor.Check(c.t.Context(), c.clientOf("person", c.addrs[2], c.addrs[1], c.addrs[0]))
	if err != nil {
		c.t.Fatal(err)
	}
	s.DoctorSeesOutage = report.Outage != nil
	text := fmt.Sprintln(report.Outage)
	for _, f := range report.Findings {
		if f.Status != "ok" && f.Check != jobfile.WhenOverloaded {
			text += fmt.Sprintln(f.Check, f.Detail)
			s.DoctorSeesTwo = s.DoctorSeesTwo || f.Check == jobfile.WhenTwoVoters
			s.DoctorSeesNoLogs = s.DoctorSeesNoLogs || f.Check == "jetstream"
		}
	}
	c.t.Log("doctor:", text)
	for _, id := range c.ids {
		text = strings.ReplaceAll(text, c.net.Host(id).IP+":", id+":")
	}
	s.Blamed = slices.Compact(slices.Sorted(slices.Values(nodeID.FindAllString(text, -1))))
}
