package state

import (
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// downSince returns the value of wire.Node.DownSince for a record that is being changed.
func (t *tx) downSince(n *wire.Node) int64 {
	if n.Status != wire.NodeDown || t.level() < featurelevel.RemovedWorkers {
		return 0
	}
	if n.DownSince == 0 {
		return t.now
	}
	return n.DownSince
}

// dateEarlierLosses lets the workers that are down count their absence from now, because earlier levels did not record its start.
func (t *tx) dateEarlierLosses() {
	for _, n := range t.view().Nodes(nil) {
		if n.Status == wire.NodeDown {
			t.setNode(*n, func(*wire.Node) {})
		}
	}
}

// AbsentWorkers returns the IDs of the workers that went down before a time in Unix milliseconds, and have no kept drain.
func (v *View) AbsentWorkers(before int64) (ids []string) {
	for n := range eachRecord[wire.Node](v, tableNodes, "id") {
		if isAbsent(n, before) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

func isAbsent(n *wire.Node, before int64) bool {
	return n.DownSince != 0 && n.DownSince < before && n.KeptDrain == ""
}

// removeNodes deletes the records of workers that are down. Tasks and training histories keep the workers' IDs.
func (t *tx) removeNodes(c wire.RemoveNodes) (string, *wire.Error) {
	for _, id := range c.Nodes {
		n := t.node(id)
		switch {
		case n == nil:
			return "", refuseWith(wire.CodeNotFound, "no worker %s, so no worker was removed", id)
		case n.Status != wire.NodeDown:
			return "", refuseWith(wire.CodeConflict, "worker %s is %s, so no worker was removed: stop it, and wait until it is down", id, n.Status)
		case c.DownBefore != 0 && !isAbsent(n, c.DownBefore):
			return "", refuseChanged("worker "+id, ", so no worker was removed")
		}
		t.remove(tableNodes, n)
	}
	return "", nil
}
