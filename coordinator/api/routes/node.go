package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func (a *api) serveNodes() {
	a.handleOnLeader("GET /v1/nodes", a.listNodes)
	a.handleOnLeader("GET /v1/nodes/{node}", a.getNode)
	a.handleOnLeader("POST /v1/nodes/{node}/register", a.registerNode)
	a.handleOnLeader("POST /v1/nodes/{node}/renew", a.renewLease)
	a.handleOnLeader("POST /v1/nodes/{node}/drain", a.setNodeStatus(wire.NodeDraining))
	a.handleOnLeader("POST /v1/nodes/{node}/undrain", a.setNodeStatus(wire.NodeReady))
	a.handleOnLeader("GET /v1/nodes/{node}/tasks", a.listAssignments)
}

func (a *api) listNodes(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		views := []wire.NodeView{}
		for _, n := range v.Nodes(on) {
			views = append(views, a.nodeView(v, on, n))
		}
		return views, nil
	})
}

func (a *api) getNode(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("node")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		n, ok := v.Node(on, id)
		if !ok {
			return nil, notFound("node", id)
		}
		return a.nodeView(v, on, n), nil
	})
}

func (a *api) nodeView(v *state.View, on *state.Watch, n *wire.Node) wire.NodeView {
	view := wire.NodeView{Node: *n, Alive: a.Alive(n.ID), Machine: a.Leases.Machine(n.ID), Tasks: []string{}}
	view.Reason = state.DrainReason(v, on, n)
	tasks := v.TasksOf(on, n.ID)
	view.Unreachable = a.unreachablePorts(n, tasks)
	for _, k := range tasks {
		view.Tasks = append(view.Tasks, k.ID)
		view.Used = view.Used.Plus(k.Granted)
	}
	return view
}

func (a *api) registerNode(w http.ResponseWriter, r *http.Request) error {
	n, err := service.ReadJSON[wire.Node](r)
	if err != nil {
		return err
	}
	n.ID = r.PathValue("node")
	level := a.State.Read().Level() // read first: the record then has at least this level's fields
	out, err := a.propose(r, wire.CmdRegisterNode, wire.RegisterNode{Node: n})
	if err != nil {
		return err
	}
	a.Leases.Registered(n.ID)
	reply := wire.RegisterReply{Index: out.Index, Stream: a.StreamURLs(), LeaseMS: a.Leases.Length().Milliseconds(), Level: level}
	for _, c := range a.Members.List() {
		if c.Alive && c.Gossip != "" {
			reply.Gossip = append(reply.Gossip, c.Gossip)
		}
	}
	return writeAnswer(w, out.Index, reply)
}

func (a *api) renewLease(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.RenewRequest](r)
	if err != nil {
		return err
	}
	reply, err := a.Leases.Renew(r.Context(), r.PathValue("node"), q)
	if err != nil {
		return err
	}
	return writeAnswer(w, 0, reply)
}

// setNodeStatus returns a handler that drains a node, or takes it back into service.
func (a *api) setNodeStatus(to wire.NodeStatus) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		reason := ""
		if to == wire.NodeDraining {
			reason = "drained by " + access.Of(r.Context()).Name
		}
		id := r.PathValue("node")
		out, err := a.propose(r, wire.CmdNodeStatus, wire.SetNodeStatus{Node: id, Status: to, Reason: reason})
		if err != nil {
			return err
		}
		return writeAnswer(w, out.Index, wire.SubmitReply{ID: id, Index: out.Index})
	}
}

func (a *api) listAssignments(w http.ResponseWriter, r *http.Request) error {
	id, session := r.PathValue("node"), r.URL.Query().Get("session")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		reply := wire.TasksReply{Index: v.Index(), Assignments: v.Assignments(on, id, session)}
		return reply, nil
	})
}
