package state

import (
	"encoding/json"
	"io"
	"slices"

	"cohort/coordinator/wire"
)

// namelessTables are those whose records need no blob. All others are searched, so that a new type of
// record keeps what it names.
var namelessTables = []string{ //nolint:gochecknoglobals // only read
	tableMeta, tableNodes, tableTasks, tableRequests, tableKeys, tableHistory, tableLog, tableKnown, tableAttempts, tableAlerts,
	tableSilences, tableBackups, tableBlobHealth, tableTokens, tableAuthorities, tableAuditKey, tableAudit, tableEpochs,
	tableForgotten, tableErased, tableCleaned, tableErasures, tableWrittenOff, tableDeferredRuns, tableLookups, tableIrregular,
	tableExports,
}

// WriteNaming writes the records that may name blobs, as text in which each hash stands as it is. It leaves out
// versions of models that have lost their weights: nothing can be done with their files.
func (v *View) WriteNaming(w io.Writer) error {
	e := json.NewEncoder(w)
	for _, t := range tables() {
		if slices.Contains(namelessTables, t.schema.Name) {
			continue
		}
		if t.schema.Name == tableVersions {
			for m := range eachRecord[wire.ModelVersion](v, tableVersions, "id") {
				if !m.HasWeights() {
					continue
				}
				if err := e.Encode(m); err != nil {
					return err
				}
			}
			continue
		}
		if _, err := v.writeTable(e, t.schema.Name); err != nil {
			return err
		}
	}
	return nil
}

// NeededJobs returns the ended jobs that other records need, with the reason for a person.
func (v *View) NeededJobs() map[string]string { return neededJobs(v.txn) }

// After returns the state as it would be after a command, and the command's outcome. Nothing changes.
func (s *Store) After(env wire.Envelope) (*View, wire.Outcome) {
	s.mu.Lock()
	copied := &Store{db: s.db.Snapshot(), changed: make(chan struct{}), dropped: make(chan struct{})}
	s.mu.Unlock()
	out := copied.Apply(copied.Read().Index()+1, env)
	return copied.Read(), out
}

// LastDeletion returns the index of the last Forget command that this process has applied; 0: none.
func (s *Store) LastDeletion() uint64 { return s.lastDeletion.Load() }
