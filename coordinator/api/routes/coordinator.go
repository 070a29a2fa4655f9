package routes

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

// Members manages the cluster's coordinators. Join, Remove and Init are called on the leader
// only.
type Members interface {
	// List returns all coordinators as this coordinator sees them.
	List() []wire.Coordinator
	// Join adds a coordinator. A permanent rejection must not use CodeNoLeader, because clients retry on that code.
	Join(ctx context.Context, q wire.JoinRequest) (wire.JoinReply, error)
	// Remove removes a coordinator.
	Remove(ctx context.Context, id string) error
	// TransferLeadership transfers leadership to the given coordinator, or to any other coordinator if to is empty. It
	// returns the new leader's ID.
	TransferLeadership(ctx context.Context, to string) (leader string, err error)
	// Init confirms a cluster that the leader has bootstrapped.
	Init(ctx context.Context) (wire.InitReply, error)
}

func (a *api) coordinatorRoutes() []route.Route {
	return []route.Route{
		route.Anywhere("GET /v1/coordinators", route.Readers, route.NoBody(a.listCoordinators), "List coordinators"),
		route.OnLeader("POST /v1/coordinators/join", route.Coordinator, route.JSON(a.joinCoordinator), "Join a coordinator to the cluster"),
		route.OnLeader("POST /v1/coordinators/init", route.Admin, route.NoBody(a.confirmCluster), "Confirm a newly bootstrapped cluster"),
		route.OnLeader("POST /v1/coordinators/transfer", route.Admin, route.JSON(a.transferLeadership),
			"Transfer leadership to another coordinator").With(route.DuringStall),
		route.OnLeader("POST /v1/coordinators/{id}/remove", route.Admin, route.NoBody(a.removeCoordinator),
			"Remove a coordinator permanently").With(route.DuringStall),
		route.OnLeader("POST /v1/upgrade/finish", route.Admin, route.NoBody(a.finishUpgrade), "Finish an upgrade by raising the cluster's feature level"),
	}
}

// listCoordinators lists the coordinators as this coordinator sees them, with the faults that the leader knows.
func (a *api) listCoordinators(r *http.Request) ([]wire.Coordinator, error) {
	all := a.Members.List()
	faults := a.askLeaderForFaults(r)
	for k, c := range all {
		all[k].Fault = cmp.Or(c.Fault, faults[c.ID])
	}
	return all, nil
}

// faultsTimeout bounds a follower's wait for the leader's list. The list must work without a leader.
const faultsTimeout = 500 * time.Millisecond

// askLeaderForFaults returns the leader's values of wire.Coordinator.Fault, by ID. It returns nil on the leader, and if no
// leader responds.
func (a *api) askLeaderForFaults(r *http.Request) map[string]string {
	ctx, cancel := context.WithTimeout(r.Context(), faultsTimeout)
	defer cancel()
	request := r.Clone(ctx)
	request.Header.Del("Accept-Encoding")
	reply, err := a.askLeader(ctx, request)
	if err != nil {
		return nil
	}
	defer reply.Body.Close() //nolint:errcheck // read only
	var all []wire.Coordinator
	if json.NewDecoder(reply.Body).Decode(&all) != nil {
		return nil
	}
	faults := map[string]string{}
	for _, c := range all {
		faults[c.ID] = c.Fault
	}
	return faults
}

func (a *api) joinCoordinator(r *http.Request, q wire.JoinRequest) (wire.JoinReply, error) {
	return a.Members.Join(r.Context(), q)
}

func (a *api) confirmCluster(r *http.Request) (wire.InitReply, error) {
	return a.Members.Init(r.Context())
}

func (a *api) transferLeadership(r *http.Request, q wire.TransferRequest) (wire.TransferReply, error) {
	if q.To == "" && q.From != "" && q.From != a.ID {
		return wire.TransferReply{Leader: a.ID}, nil
	}
	// A successful transfer ends this node's leadership, which cancels the request's context, so ignore cancellation.
	leader, err := a.Members.TransferLeadership(context.WithoutCancel(r.Context()), q.To)
	if err != nil {
		return wire.TransferReply{}, err
	}
	return wire.TransferReply{Leader: leader}, nil
}

func (a *api) removeCoordinator(r *http.Request) (struct{}, error) {
	if err := a.Members.Remove(r.Context(), r.PathValue("id")); err != nil {
		return struct{}{}, err
	}
	return struct{}{}, nil
}
