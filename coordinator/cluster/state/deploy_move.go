package state

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// moveReplica starts another replica on a node, which takes the place of c.Replica when that one
// leaves its own node. The new task gets the lowest index that is free.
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
	next.CreateIndex, next.ModifyIndex = t.index, t.index
	t.put(tableTasks, &next)
	place := wire.Placement{Task: next.ID, Node: c.Node, Session: c.Session, Granted: c.Granted}
	return next.ID, t.assignTask(place, false)
}

// successorOf returns the task that takes the place of a replica when that one ends, or nil.
func successorOf(tasks []*wire.Task, id string) *wire.Task {
	at := slices.IndexFunc(tasks, func(k *wire.Task) bool { return k.Replaces == id })
	if at < 0 {
		return nil
	}
	return tasks[at]
}

// handOver deletes a replica that has a successor, which has its place from now on. It returns false,
// and does nothing, if there is none.
func (t *tx) handOver(k *wire.Task) bool {
	next := successorOf(t.tasks(k.Job, k.Stage), k.ID)
	if next == nil {
		return false
	}
	t.setTask(*next, func(next *wire.Task) { next.Replaces = "" })
	must(0, t.Delete(tableTasks, k))
	return true
}

// WantedReplicas returns a version's tasks without those that are still to take another's place.
func WantedReplicas(tasks []*wire.Task) []*wire.Task {
	return slices.DeleteFunc(slices.Clone(tasks), func(k *wire.Task) bool { return k.Replaces != "" })
}

// DrainReason returns a node's reason. If the node drains, it also says which replicas serve on because
// no other node has one for them yet.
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
