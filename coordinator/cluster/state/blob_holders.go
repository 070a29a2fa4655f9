package state

import (
	"encoding/json"
	"io"
	"slices"

	"cohort/coordinator/wire"
)

// tablesWithoutBlobs lists the tables whose records never refer to blobs. All other tables are searched for hashes, so the
// blobs of a new record type are protected by default.
var tablesWithoutBlobs = []string{ //nolint:gochecknoglobals // only read
	tableMeta, tableNodes, tableTasks, tableRequests, tableKeys, tableHistory, tableAttemptLog, tableSealedDigests, tableAttempts, tableAlerts,
	tableSilences, tableBackups, tableBlobHealth, tableTokens, tableAuthorities, tableAuditKey, tableAudit, tableEpochs,
	tableForgotten, tableErasedFiles, tableCleanedDisks, tableErasures, tableWrittenOff, tableDeferredRuns, tableLookups, tableIrregular,
	tableExports, tableExportedStudents, tableReceiverErrors, tableEventDeliveries, tableLeftovers,
}

// WriteBlobReferrers writes, as JSON, the records that may refer to blobs, so that the caller can scan them for hashes. It
// skips model versions without weights, because their remaining files are useless.
func (v *View) WriteBlobReferrers(w io.Writer) error {
	encoder := json.NewEncoder(w)
	for _, table := range snapshotTables() {
		name := table.schema.Name
		if slices.Contains(tablesWithoutBlobs, name) {
			continue
		}
		var err error
		if name == tableVersions {
			err = v.writeVersionsWithWeights(encoder)
		} else {
			_, err = v.writeTable(encoder, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (v *View) writeVersionsWithWeights(encoder *json.Encoder) error {
	for version := range eachRecord[wire.ModelVersion](v, tableVersions, "id") {
		if !version.HasWeights() {
			continue
		}
		if err := encoder.Encode(version); err != nil {
			return err
		}
	}
	return nil
}

// NeededJobs returns the finished jobs that other records depend on, each with a human-readable reason.
func (v *View) NeededJobs() map[string]string { return neededJobs(v.txn) }

// LastDeletion returns the index of the last command with which this process deleted jobs or weights, or 0 if there was none.
func (s *Store) LastDeletion() uint64 { return s.lastDeletion.Load() }
