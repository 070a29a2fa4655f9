package state_test

import (
	"bytes"
	"testing"

	"cohort/coordinator/cluster/state"
)

// recordTracker remembers each record of a store, by pointer, as it was when it was stored. It finds the changes of a
// command much faster than a comparison of snapshots, and detects records that are changed in place.
type recordTracker map[any]trackedRecord

type trackedRecord struct {
	table string
	text  []byte // JSON
}

// update makes the tracker follow a newer view. It returns the tables in which records were added, replaced or deleted.
func (tracker recordTracker) update(t *testing.T, v *state.View) (changedTables map[string]bool) {
	changedTables = map[string]bool{}
	current := v.Records()
	for record, tracked := range tracker {
		if current[record] == "" {
			tracked.checkUnchanged(t, record)
			changedTables[tracked.table] = true
			delete(tracker, record)
		}
	}
	for record, table := range current {
		if _, ok := tracker[record]; !ok {
			tracker[record] = trackedRecord{table: table, text: settingsOf(t, record)}
			changedTables[table] = true
		}
	}
	return changedTables
}

// checkAll fails if a current record was changed in place.
func (tracker recordTracker) checkAll(t *testing.T) {
	for record, tracked := range tracker {
		tracked.checkUnchanged(t, record)
	}
}

func (tracked trackedRecord) checkUnchanged(t *testing.T, record any) {
	if got := settingsOf(t, record); !bytes.Equal(got, tracked.text) {
		t.Fatalf("a record of table %s was changed in place, which old views can see:\ngot  %s\nwant %s", tracked.table, got, tracked.text)
	}
}
