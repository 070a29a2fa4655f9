package state

import (
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// putReceiverErrors stores the last errors of alert receivers. An empty error deletes the stored error.
func (t *tx) putReceiverErrors(changes []wire.ReceiverError) {
	if t.level() < featurelevel.ReceiverErrors {
		return
	}
	for _, change := range changes {
		old := firstRecord[wire.ReceiverError](t.Txn, tableReceiverErrors, "id", change.Receiver, change.Recipient)
		switch {
		case change.Error != "":
			t.put(tableReceiverErrors, &change)
		case old != nil:
			t.remove(tableReceiverErrors, old)
		}
	}
}

// ReceiverErrors lists the last errors of the failing alert receivers, by receiver and recipient. It never returns nil.
func (v *View) ReceiverErrors(w *Watch) []wire.ReceiverError {
	all := []wire.ReceiverError{}
	for _, stored := range allRecords[wire.ReceiverError](v, w, tableReceiverErrors, "id") {
		all = append(all, *stored)
	}
	return all
}
