package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// replicaDelay exceeds the default latency threshold, but not the hedging delay of the student API.
const replicaDelay = 400 * time.Millisecond

// slowReplicas delays the coordinators' requests to some replicas.
type slowReplicas struct {
	paths atomic.Pointer[[]string] // the paths in the replicas' addresses
}

func (s *slowReplicas) configure(c *coordinator.Config) {
	dial := c.Dial
	c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &slowConn{Conn: conn, slow: s}, nil
	}
}

// slowDown delays the replicas of the given versions.
func (s *slowReplicas) slowDown(d wire.DeploymentView, versions []int) {
	var paths []string
	for _, v := range d.Versions {
		if slices.Contains(versions, v.Version) {
			_, path, _ := strings.Cut(v.Replicas[0].Addr, "/")
			paths = append(paths, "/"+path+"/")
		}
	}
	s.paths.Store(&paths)
}

// slowConn remembers the last request line, because the frames of a step stream do not name their replica.
type slowConn struct {
	net.Conn
	slow        *slowReplicas
	requestLine string
}

func (c *slowConn) Write(p []byte) (int, error) {
	if line, _, isRequest := bytes.Cut(p, []byte(" HTTP/1.1\r\n")); isRequest {
		c.requestLine = string(line)
	}
	paths := c.slow.paths.Load()
	isTarget := func(path string) bool { return strings.Contains(c.requestLine, path) }
	if paths != nil && slices.ContainsFunc(*paths, isTarget) {
		sleep(replicaDelay)
	}
	return c.Conn.Write(p)
}

// rollOutUnderTraffic deploys version 2 of "tutor" with the default thresholds, and slows down some versions. It calls
// send ten times a second until the version is rolled back, or for 45 seconds, and returns the deployment.
func (w *simCluster) rollOutUnderTraffic(
	api *client.Client, strategy string, slowDown func(wire.DeploymentView), send func(k int),
) (d wire.DeploymentView) {
	w.t.Helper()
	spec := jobfile.DefaultDeploy()
	spec.Replicas = 1
	spec.Strategy = strategy
	spec.Canary = []int{50}
	if _, err := api.StartDeployment(w.t.Context(), "tutor", wire.DeployRequest{Version: 2, Spec: spec, Auto: true}); err != nil {
		w.t.Fatal(err)
	}
	read := func() { d, _, _ = api.Deployment(w.t.Context(), "tutor", 0, 0) }
	w.await("traffic on version 2", time.Minute, func() bool {
		read()
		return d.Share(2) > 0
	})
	slowDown(d)

	var requests sync.WaitGroup
	defer requests.Wait()
	for k := 0; k < 450 && d.Status != wire.RolledBack; k++ {
		requests.Go(func() { send(k) })
		sleep(100 * time.Millisecond)
		if k%10 == 0 {
			read()
		}
	}
	return d
}

func TestRollback_ForLatencyRequiresFasterPreviousVersion(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		var slow slowReplicas
		w := newStoringCluster(t, slow.configure)
		defer w.close()
		api := w.client("laptop")
		w.runTutor(api, tutorLog(false), noGates)
		w.runTutor(api, tutorLog(false), "mastered: {right: 0.7}\ngates: {auc: 0, accuracy: 0}")
		w.awaitTutor(api, 2)

		askNext := func(k int) {
			if _, err := api.NextQuestion(t.Context(), "tutor", fmt.Sprint("u", k), wire.NextRequest{Skills: []string{"1"}}); err != nil {
				t.Errorf("request %d: %v", k, err)
			}
		}
		invokeOnFollower := w.followerInvoker()
		for _, c := range []struct {
			name, strategy string
			slowVersions   []int
			send           func(k int)
			wantRollback   bool
		}{
			{name: "both slow", strategy: "canary", slowVersions: []int{1, 2}, send: askNext},
			{name: "both slow", strategy: "blue-green", slowVersions: []int{1, 2}, send: askNext},
			{name: "new version slow", strategy: "canary", slowVersions: []int{2}, send: askNext, wantRollback: true},
			{name: "new version slow", strategy: "blue-green", slowVersions: []int{2}, send: askNext, wantRollback: true},
			{name: "slow on a follower", strategy: "blue-green", slowVersions: []int{2}, send: invokeOnFollower, wantRollback: true},
		} {
			if d, _, _ := api.Deployment(t.Context(), "tutor", 0, 0); d.Share(2) > 0 {
				if _, err := api.RollBackDeployment(t.Context(), "tutor", wire.TrafficRequest{}); err != nil {
					t.Fatal(err)
				}
			}
			slowDown := func(d wire.DeploymentView) { slow.slowDown(d, c.slowVersions) }
			d := w.rollOutUnderTraffic(api, c.strategy, slowDown, c.send)
			if d.Undone != c.wantRollback {
				t.Fatalf("%s, %s: rolled back = %t (%s), want %t", c.name, c.strategy, d.Undone, d.Reason, c.wantRollback)
			}
			if want := "ms for version 1"; c.wantRollback && !strings.Contains(d.Reason, want) {
				t.Errorf("%s, %s: reason = %q, want it to contain %q", c.name, c.strategy, d.Reason, want)
			}
			if live := d.Versions[0].Live; !c.wantRollback && (live == nil || live.LatencyComparison == nil) {
				t.Errorf("%s, %s: live statistics = %+v, want a latency comparison", c.name, c.strategy, live)
			}
		}
	})
}

// followerInvoker returns a function that sends a request to /invocations on a follower.
func (w *simCluster) followerInvoker() func(k int) {
	follower := "c1"
	if w.leader() == follower {
		follower = "c2"
	}
	url := fmt.Sprintf("http://%s:%d/invocations", w.net.Host(follower).IP, httpPort)
	application := http.Client{Transport: &http.Transport{DialContext: w.net.Host("application").Dial, DisableKeepAlives: true}}
	return func(k int) {
		body := strings.NewReader(`{"instances": [{"skills": ["1"], "correct": [1]}]}`)
		response, err := application.Post(url, "application/json", body) //nolint:noctx // the time is simulated
		if err != nil {
			w.t.Errorf("request %d: %v", k, err)
			return
		}
		_ = response.Body.Close() // only the status is needed
		if response.StatusCode != http.StatusOK {
			w.t.Errorf("request %d: status = %d, want 200", k, response.StatusCode)
		}
	}
}
