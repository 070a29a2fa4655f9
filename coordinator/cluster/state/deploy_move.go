package state

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// moveReplica starts a successor for c.Replica on another node. The successor replaces c.Replica when c.Replica leaves
// its node. The new task gets the lowest free index.
func (t *tx) moveReplica(c wire.MoveReplica) (string, *wire.Error) {
	k, refused := t.checkToken(c.Replica.Task, c.Replica.Token)
	if refused != nil {
		return "", refused
	}
	tasks := t.tasks(k.Job, k.Stage)
	switch {
	case t.stage(k.Job, k.Stage).Kind != stagekind.Serve:
		return "", refuseWith(wire.CodeInvalid, "task %s is no replica of a model", k.ID)
	case k.Replaces != "":
		return "", refuseWith(wire.CodeConflict, "replica %s is to take the place of %s first", k.ID, k.Replaces)
	case successorOf(tasks, k.ID) != nil:
		return "", refuseWith(wire.CodeConflict, "replica %s has a successor already", k.ID)
	case k.Node == c.Node:
		return "", refuseWith(wire.CodeInvalid, "replica %s is on node %s already", k.ID, c.Node)
	}
	index := 0
	for slices.ContainsFunc(tasks, func(other *wire.Task) bool { return other.Index == index }) {
		index++
	}
	next := wire.Task{
		ID: TaskID(k.Job, k.Stage, index), Job: k.Job, Stage: k.Stage, Index: index, Status: wire.Pending, Replaces: k.ID,
	}
	next.CreateIndex = t.index
	next.ModifyIndex = t.index
	t.put(tableTasks, &next)
	place := wire.Placement{Task: next.ID, Node: c.Node, Session: c.Session, Granted: c.Granted}
	return next.ID, t.assignTask(place, false)
}

// successorOf returns the task that will replace the replica with the given ID, or nil.
func successorOf(tasks []*wire.Task, id string) *wire.Task {
	at := slices.IndexFunc(tasks, func(k *wire.Task) bool { return k.Replaces == id })
	if at < 0 {
		return nil
	}
	return tasks[at]
}

// handOver replaces a replica with its successor, and deletes the replica. If there is no successor, it does nothing
// and returns false.
func (t *tx) handOver(k *wire.Task) bool {
	next := successorOf(t.tasks(k.Job, k.Stage), k.ID)
	if next == nil {
		return false
	}
	t.setTask(*next, func(next *wire.Task) { next.Replaces = "" })
	must(0, t.Delete(tableTasks, k))
	return true
}

// WantedReplicas returns a version's tasks, excluding successors that are still waiting to replace another replica.
func WantedReplicas(tasks []*wire.Task) []*wire.Task {
	return slices.DeleteFunc(slices.Clone(tasks), func(k *wire.Task) bool { return k.Replaces != "" })
}

// DrainReason returns the reason for a node's status. For a draining node, it also lists the replicas that keep serving
// there because they have no successor yet.
func DrainReason(v *View, w *Watch, n *wire.Node) string {
	if n.Status != wire.NodeDraining {
		return n.Reason
	}
	var stay []string
	for _, k := range v.TasksOf(w, n.ID) {
		if s, ok := v.Stage(nil, k.Job, k.Stage); ok && s.Kind == stagekind.Serve && successorOf(v.Tasks(w, k.Job, k.Stage), k.ID) == nil {
			stay = append(stay, k.ID)
		}
	}
	if len(stay) == 0 {
		return n.Reason
	}
	return fmt.Sprintf("%s; replicas serve on until other workers can take them: %s", n.Reason, strings.Join(stay, ", "))
}
