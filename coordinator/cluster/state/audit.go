package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// keepLostHeads is the maximum length of wire.AuditTrail.Lost. That field lists the lines that were once reported as
// the trail's newest line (its head), but are now missing from the trail.
const keepLostHeads = 100

// putAudit stores the audit key, if none is stored yet. It then records c.Removed if that is set (see
// noteRemovedLines), or else c.Head, which is the newest line of a coordinator's audit trail.
//
// c.Lost means that the trail no longer contains its previous head. That head is then kept as lost, so that truncating
// the trail cannot be hidden.
func (t *tx) putAudit(c wire.PutAudit) (string, *wire.Error) {
	if len(c.Key) > 0 && firstRecord[wire.AuditKey](t.Txn, tableAuditKey, "id", "key") == nil {
		t.put(tableAuditKey, &wire.AuditKey{Key: c.Key})
	}
	if c.Removed != nil {
		return t.noteRemovedLines(c)
	}
	if c.Head == nil {
		return "", nil
	}
	if c.Coordinator == "" || c.Head.Seq == 0 || c.Head.Hash == "" {
		return "", refuseWith(wire.CodeInvalid, "the head of an audit trail needs a coordinator, a line number and that line's hash")
	}

	trail := wire.AuditTrail{Coordinator: c.Coordinator, Cluster: c.Cluster}
	old := firstRecord[wire.AuditTrail](t.Txn, tableAudit, "id", c.Coordinator)
	if old != nil && old.Cluster == c.Cluster { // ignore the record of another cluster, which a restored snapshot may contain
		trail = *old
	}
	followsStoredHead := c.After == trail.Head.Seq
	isValidMove := c.Lost || c.Head.Seq > trail.Head.Seq // the head may move back only if lines were lost
	if !followsStoredHead || !isValidMove {
		return "", refuseWith(wire.CodeConflict, "the new head of the audit trail of %s does not follow the recorded head, which is line %d", c.Coordinator, trail.Head.Seq)
	}

	if c.Lost && trail.Head.Seq > 0 {
		lost := append(slices.Clone(trail.Lost), trail.Head)
		trail.Lost = lastElements(lost, keepLostHeads)
	}
	trail.Head = *c.Head
	trail.ModifyIndex = t.index
	t.put(tableAudit, &trail)
	return c.Coordinator, nil
}

// noteRemovedLines records the last line that the retention policy removed from a coordinator's audit trail.
func (t *tx) noteRemovedLines(c wire.PutAudit) (string, *wire.Error) {
	old := firstRecord[wire.AuditTrail](t.Txn, tableAudit, "id", c.Coordinator)
	if old == nil || old.Cluster != c.Cluster || c.Removed.Seq > old.Head.Seq {
		return "", refuseWith(wire.CodeConflict, "the cluster has no record of line %d of the audit trail of %s", c.Removed.Seq, c.Coordinator)
	}
	next := *old
	next.Removed = c.Removed
	next.ModifyIndex = t.index
	t.put(tableAudit, &next)
	return c.Coordinator, nil
}

// AuditKey returns the key that is used to hash student IDs in audit trails, or nil if there is none yet.
func (v *View) AuditKey() []byte {
	if k := firstRecord[wire.AuditKey](v.txn, tableAuditKey, "id", "key"); k != nil {
		return k.Key
	}
	return nil
}

// AuditTrail returns the cluster's record of a coordinator's audit trail.
func (v *View) AuditTrail(coordinator string) (*wire.AuditTrail, bool) {
	return getRecord[wire.AuditTrail](v, nil, tableAudit, coordinator)
}

// AuditTrails returns the records of all audit trails, including those of removed coordinators.
func (v *View) AuditTrails() []*wire.AuditTrail {
	return allRecords[wire.AuditTrail](v, nil, tableAudit, "id")
}
