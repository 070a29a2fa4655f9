package state

import "cohort/coordinator/wire"

// blobHealth records the lost blobs that the leader and the last backup found.
type blobHealth struct {
	Lost             wire.LostBlobs `json:"lost"`
	IncompleteBackup *wire.Backup   `json:"incomplete_backup,omitempty"` // the newest incomplete backup
}

func (v *View) blobHealth() blobHealth {
	if h := firstRecord[blobHealth](v.txn, tableBlobHealth, "id"); h != nil {
		return *h
	}
	return blobHealth{}
}

// putLostBlobs records the needed blobs of which no coordinator has a good copy.
func (t *tx) putLostBlobs(c wire.LostBlobs) (string, *wire.Error) {
	h := t.view().blobHealth()
	h.Lost = c
	t.put(tableBlobHealth, &h)
	return "", nil
}

// putIncompleteBackup records an incomplete backup, unless a newer incomplete backup is already recorded.
func (t *tx) putIncompleteBackup(c wire.PutBackup) (string, *wire.Error) {
	h := t.view().blobHealth()
	if h.IncompleteBackup == nil || h.IncompleteBackup.Taken < c.Backup.Taken {
		h.IncompleteBackup = &c.Backup
		t.put(tableBlobHealth, &h)
	}
	return "", nil
}

// LostBlobs returns the referenced blobs for which the leader found no intact copy.
func (v *View) LostBlobs() wire.LostBlobs { return v.blobHealth().Lost }

// IncompleteBackup returns the newest incomplete backup. It returns nil if there is none, or if a successful backup is
// at least as new.
func (v *View) IncompleteBackup() *wire.Backup {
	incomplete := v.blobHealth().IncompleteBackup
	successful := v.Backup()
	if incomplete != nil && successful != nil && successful.Taken >= incomplete.Taken {
		return nil
	}
	return incomplete
}
