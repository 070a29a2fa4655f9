package routes

import (
	"context"
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
)

// Members manages the cluster's coordinators. Join, Remove and Init are called on the leader
// only.
type Members interface {
	// List returns all coordinators as this one sees them.
	List() []wire.Coordinator
	// Join adds a coordinator. If it is refused for good, the code of the error is not
	// CodeNoLeader, after which a client would retry.
	Join(ctx context.Context, q wire.JoinRequest) (wire.JoinReply, error)
	// Remove removes a coordinator.
	Remove(ctx context.Context, id string) error
	// TransferLeadership has another coordinator lead, any where to is empty, and returns its id.
	TransferLeadership(ctx context.Context, to string) (leader string, err error)
	// Init confirms a cluster that the leader has founded.
	Init(ctx context.Context) (wire.InitReply, error)
}

func (a *api) serveCoordinators() {
	a.handle("GET /v1/coordinators", func(w http.ResponseWriter, _ *http.Request) error {
		return writeAnswer(w, 0, a.Members.List())
	})
	a.handleOnLeader("POST /v1/coordinators/join", func(w http.ResponseWriter, r *http.Request) error {
		q, err := service.ReadJSON[wire.JoinRequest](r)
		if err != nil {
			return err
		}
		reply, err := a.Members.Join(r.Context(), q)
		if err != nil {
			return err
		}
		return writeAnswer(w, 0, reply)
	})
	a.handleOnLeader("POST /v1/coordinators/init", func(w http.ResponseWriter, r *http.Request) error {
		reply, err := a.Members.Init(r.Context())
		if err != nil {
			return err
		}
		return writeAnswer(w, 0, reply)
	})
	a.handleOnLeader("POST /v1/coordinators/transfer", func(w http.ResponseWriter, r *http.Request) error {
		q, err := service.ReadJSON[wire.TransferRequest](r)
		if err != nil {
			return err
		}
		if q.To == "" && q.From != "" && q.From != a.ID {
			return writeAnswer(w, 0, wire.TransferReply{Leader: a.ID})
		}
		// The request's context ends with the leadership, which is what is asked for.
		leader, err := a.Members.TransferLeadership(context.WithoutCancel(r.Context()), q.To)
		if err != nil {
			return err
		}
		return writeAnswer(w, 0, wire.TransferReply{Leader: leader})
	})
	a.handleOnLeader("POST /v1/coordinators/{id}/remove", func(w http.ResponseWriter, r *http.Request) error {
		if err := a.Members.Remove(r.Context(), r.PathValue("id")); err != nil {
			return err
		}
		return writeAnswer(w, 0, struct{}{})
	})
}
