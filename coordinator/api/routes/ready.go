package routes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"syscall"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func (a *api) probeRoutes() []route.Route {
	return []route.Route{
		route.Anywhere("GET /metrics", route.Readers, route.Raw(nil, route.Text, a.getMetrics), "Get metrics in the Prometheus text format"),
		route.Anywhere("GET /live", route.Anyone, route.NoBody(a.getLive), "Liveness probe: check that the coordinator is running, with or without a leader"),
		route.Anywhere("GET /ready", route.Anyone, route.NoBody(a.getReady),
			"Readiness probe: check that the cluster accepts writes, and that this coordinator has caught up, votes, can write to its disk, "+
				"and is not rebuilding its attempt index. If not, the response has status 503 and gives the reason"),
		route.Anywhere("GET /serving", route.Anyone, route.NoBody(a.getServing),
			"Load balancer probe: check that this coordinator has caught up and had a vote since its start, that it is not shutting down, "+
				"and that no disk fault blocks its predictions while another coordinator is healthy. It needs no quorum"),
		route.Anywhere("GET /v1/status", route.Known, readHandler(a, a.getStatus), "Get the status of the responding coordinator and the current leader"),
	}
}

// noLeader returns the error for a request that needs a leader when none is available.
func (a *api) noLeader() error {
	reason := "no leader is known: an election is in progress, or too few coordinators are up"
	if m := a.Election.Majority(); m != nil {
		reason = m.Reason()
	} else if err := a.checkMigration(); err != nil {
		return err
	}
	return &wire.Error{Code: wire.CodeNoLeader, Message: reason}
}

// catchUpWait is how long /ready waits for this node to reach the leader's applied index. A node that is keeping up
// needs a few milliseconds.
const catchUpWait = time.Second

// getReady succeeds if the cluster accepts writes, and this node votes and has applied everything that was committed before the
// request. A rolling restart must wait for this, because only such a node can replace the node that is restarted next.
func (a *api) getReady(r *http.Request) (wire.ReadyReply, error) {
	question := r.Header.Get(headerLogOnly)
	if question == "" {
		if err := a.checkDisk(); err != nil {
			return wire.ReadyReply{}, err
		}
		if err := a.Local.CheckIndex(); err != nil {
			return wire.ReadyReply{}, err
		}
	}
	if question != askForIndex {
		if err := a.Consensus.Stall(); err != nil {
			return wire.ReadyReply{}, err
		}
	}
	ready, err := a.catchUp(r, askForWrites)
	if err != nil {
		return wire.ReadyReply{}, err
	}
	return ready, a.checkVote()
}

// checkVote fails unless this node is a voter. A node with a new disk has the log long before it has the blobs, and votes only then.
// The node must have caught up, because an earlier part of the log may list it as a voter.
func (a *api) checkVote() error {
	voters, err := a.Consensus.Voters()
	if err != nil || slices.Contains(voters, a.ID) {
		return err
	}
	return &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator " + a.ID + " does not vote yet: it is still copying the cluster's files"}
}

// headerLogOnly marks a follower's request to the leader's /ready. The follower asks only about the leader's Raft log, so the
// leader skips the checks of its disk and attempt index.
const headerLogOnly = "Cohort-Log-Only"

// The values of headerLogOnly.
const (
	askForIndex  = "true"   // the leader responds with its applied index
	askForWrites = "writes" // the same, unless it cannot commit
)

// checkDisk fails while this node cannot write.
func (a *api) checkDisk() error {
	fault := cmp.Or(a.Disk.Fault(), a.Audit.Fault()) // check these first, because DiskFull can block on a stalled disk
	if (fault == nil || errors.Is(fault, syscall.ENOSPC)) && a.Local.DiskFull() {
		return &wire.Error{Code: wire.CodeNoLeader, Message: "the disk of coordinator " + a.ID + " is full: it cannot accept writes"}
	}
	if fault != nil {
		return &wire.Error{Code: wire.CodeNoLeader, Message: fmt.Sprintf("coordinator %s cannot accept writes: %v", a.ID, fault)}
	}
	return nil
}

// getServing reports whether a load balancer should send requests to this node. Once the node has caught up and votes, the
// result does not depend on a leader, because predictions need no quorum. Kubernetes replaces the next pod after the first success, so that
// needs the vote. A cluster still forms, because coordinators join through their pods' names, which resolve before they are ready.
//
// A stalled or failing audit trail blocks predictions. That fails the probe only if another coordinator can take them,
// because equal disks often fail together.
//
// A rebuild of the attempt index does not affect the result either. Followers forward student requests to the leader
// anyway, and after a restore all nodes rebuild at once, which would leave the load balancer without a target.
func (a *api) getServing(r *http.Request) (wire.ServingReply, error) {
	if a.Local.Stopping() {
		return wire.ServingReply{}, &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator " + a.ID + " is shutting down"}
	}
	if err := a.Audit.Fault(); err != nil && a.Local.HasHealthyPeer(r.Context()) {
		return wire.ServingReply{}, &wire.Error{Code: wire.CodeNoLeader, Message: fmt.Sprintf("coordinator %s cannot serve: %v", a.ID, err)}
	}
	if !a.hasServed.Load() {
		// Without a leader, this node can only compare its state with the last commit index that it received.
		if leader, _ := a.Consensus.Leader(); leader != "" || !a.Consensus.CaughtUp() {
			if _, err := a.catchUp(r, askForIndex); err != nil {
				return wire.ServingReply{}, err
			}
		}
		if err := a.checkVote(); err != nil {
			return wire.ServingReply{}, err
		}
		a.hasServed.Store(true)
	}
	return wire.ServingReply{Serving: true, Node: a.ID}, nil
}

// catchUp waits up to catchUpWait until this node has applied every entry that the leader has applied. question is the value of
// headerLogOnly.
func (a *api) catchUp(r *http.Request, question string) (wire.ReadyReply, error) {
	if _, leads := a.Consensus.Serving(); leads { //nolint:contextcheck // only the boolean result is used
		return wire.ReadyReply{Ready: true, Leader: a.ID, Index: a.State.Read().Index()}, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), catchUpWait)
	defer cancel()
	probe := r.Clone(ctx)
	probe.URL.Path = "/ready"
	probe.Header.Set(headerLogOnly, question)
	reply, err := a.askLeader(ctx, probe)
	if err != nil {
		return wire.ReadyReply{}, err
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	var ready struct {
		wire.ReadyReply
		wire.Error
	}
	switch err := json.NewDecoder(reply.Body).Decode(&ready); {
	case err == nil && reply.StatusCode != http.StatusOK && ready.Message != "":
		return wire.ReadyReply{}, &ready.Error // pass on the leader's reason
	case err != nil || reply.StatusCode != http.StatusOK:
		return wire.ReadyReply{}, a.noLeader()
	}
	if !a.Consensus.CaughtUp() || a.State.AwaitIndex(ctx, ready.Index) != nil {
		if err := a.checkMigration(); err != nil {
			return wire.ReadyReply{}, err
		}
		return wire.ReadyReply{}, &wire.Error{Code: wire.CodeNoLeader, Message: fmt.Sprintf(
			"coordinator %s is behind: it has applied log entry %d, and the leader has applied entry %d", a.ID, a.State.Read().Index(), ready.Index)}
	}
	return ready.ReadyReply, nil
}

// getLive reports that this node is running. It contacts no other node, so that a supervisor does not restart this node
// because of other nodes' problems.
func (a *api) getLive(_ *http.Request) (wire.LiveReply, error) {
	return wire.LiveReply{Live: true, Node: a.ID}, nil
}

// Unavailable returns a handler for a coordinator that has not opened its data directory yet. /live succeeds. Every
// other request gets status 503 with the reason, so that clients try another coordinator.
func Unavailable(id, reason string) http.Handler {
	a := &api{}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/live" {
			_ = route.WriteJSON(w, 0, wire.LiveReply{Live: true, Node: id, Starting: true}) // the client may have disconnected
			return
		}
		w.Header().Set("Retry-After", "1")
		a.writeError(w, r, &wire.Error{Code: wire.CodeNoLeader, Message: "coordinator " + id + " " + reason})
	})
}

func (a *api) getStatus(_ *http.Request, v *state.View) (wire.StatusReply, error) {
	id, _ := a.Consensus.Leader()
	peers, err := a.Consensus.Voters()
	if err != nil {
		return wire.StatusReply{}, err
	}
	return wire.StatusReply{
		Node: a.ID, Leader: id, Peers: peers, Index: v.Index(), Level: v.Level(), Version: a.Version,
		DiskFull: a.Local.DiskFull(), DiskSlow: a.Disk.IsSlow() || a.Audit.Fault() != nil, RebuildingIndex: a.Local.CheckIndex() != nil,
	}, nil
}
