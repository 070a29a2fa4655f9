package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// moveReplica starts a successor for c.Replica on another node. The successor replaces c.Replica when c.Replica leaves
// its node. The new task gets the lowest free index.
func (t *tx) moveReplica(c wire.MoveReplica) (string, *wire.Error) {
	task, refused := t.checkToken(c.Replica.Task, c.Replica.Token)
	if refused != nil {
		return "", refused
	}
	tasks := t.tasks(task.Job, task.Stage)
	switch {
	case t.stage(task.Job, task.Stage).Kind != stagekind.Serve:
		return "", refuseWith(wire.CodeInvalid, "task %s is not a replica of a model", task.ID)
	case task.Replaces != "":
		return "", refuseWith(wire.CodeConflict, "replica %s cannot be moved until it has replaced replica %s", task.ID, task.Replaces)
	case successorOf(tasks, task.ID) != nil:
		return "", refuseWith(wire.CodeConflict, "replica %s is already being moved to another node", task.ID)
	case task.Node == c.Node:
		return "", refuseWith(wire.CodeInvalid, "replica %s is already on node %s", task.ID, c.Node)
	}

	successor := t.newTask(task.Job, task.Stage, nextFreeIndex(tasks, 0))
	successor.Replaces = task.ID
	t.put(tableTasks, successor)
	placement := wire.Placement{Task: successor.ID, Node: c.Node, Session: c.Session, Granted: c.Granted}
	return successor.ID, t.assignTask(placement, false)
}

// nextFreeIndex returns the lowest task index that is at least first and that none of the tasks has.
func nextFreeIndex(tasks []*wire.Task, first int) int {
	index := first
	for slices.ContainsFunc(tasks, func(task *wire.Task) bool { return task.Index == index }) {
		index++
	}
	return index
}

// successorOf returns the task that will replace the replica with the given ID, or nil.
func successorOf(tasks []*wire.Task, id string) *wire.Task {
	for _, task := range tasks {
		if task.Replaces == id {
			return task
		}
	}
	return nil
}

// replaceWithSuccessor replaces a replica with its successor, and deletes the replica. If there is no successor, it does nothing
// and returns false.
func (t *tx) replaceWithSuccessor(task *wire.Task) bool {
	successor := successorOf(t.tasks(task.Job, task.Stage), task.ID)
	if successor == nil {
		return false
	}
	t.setTask(*successor, func(successor *wire.Task) { successor.Replaces = "" })
	t.remove(tableTasks, task)
	return true
}

// WantedReplicas returns a version's tasks, excluding successors that are still waiting to replace another replica.
func WantedReplicas(tasks []*wire.Task) []*wire.Task {
	return slices.DeleteFunc(slices.Clone(tasks), func(task *wire.Task) bool { return task.Replaces != "" })
}
