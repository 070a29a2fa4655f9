package state

import (
	"bytes"
	"iter"
	"slices"
	"strings"

	"github.com/hashicorp/go-memdb"
)

// A link is a key under which a packed job is indexed, so that a lookup that has no job ID can find the job's records.
const (
	linkResult  = "result "  // followed by the key of a cached result
	linkDataset = "dataset " // followed by the ID of a dataset
	linkStudy   = "study"
)

// packedOwner returns the packed job that would own all records that match a lookup. It takes the job ID from the
// lookup's first argument. It returns nil if that job is not packed, if the lookup spans several jobs, or if the table
// is never packed.
//
// For a lookup within one job, it also returns a channel that is closed when that job is packed or unpacked.
func packedOwner(txn *memdb.Txn, table, index string, args []any) (*packedJob, <-chan struct{}) {
	if len(args) == 0 {
		return nil, nil
	}
	job, _ := args[0].(string)
	isPathID := (table == tableTasks && index == "id") || table == tableEvaluations // an ID that begins with "JOB/"
	spansJobs := table == tableCachedResults || index == "dataset" || index == "node"
	if isPathID {
		job, _, _ = strings.Cut(job, "/")
	} else if spansJobs || !slices.Contains(packedTables, table) {
		return nil, nil
	}

	changed, found, err := txn.FirstWatch(tablePacked, "id", job)
	p, _ := must(found, err).(*packedJob)
	return p, changed
}

// linkedJobs returns the packed jobs that may have the given link.
func linkedJobs(w *Watch, txn *memdb.Txn, link string) []*packedJob {
	it := must(txn.Get(tablePacked, "link", link))
	w.add(it.WatchCh())
	return collectRecords[packedJob](it, 0)
}

// findRecord returns the first record in an index that matches args, or nil, and adds the read to w. It finds packed
// records only by ID or by job.
func findRecord(w *Watch, txn *memdb.Txn, table, index string, args ...any) any {
	changed, found, err := txn.FirstWatch(table, index, args...)
	if must(found, err) != nil {
		w.add(changed)
		return found
	}

	// No unpacked record matches, so search the packed jobs that may own one.
	var owners []*packedJob
	if p, repacked := packedOwner(txn, table, index, args); p != nil {
		owners = []*packedJob{p}
		changed = repacked
	} else if table == tableCachedResults && len(args) > 0 {
		owners = linkedJobs(w, txn, linkResult+args[0].(string))
	}
	w.add(changed)
	for _, p := range owners {
		if entries := p.find(table, index, args...); len(entries) > 0 {
			return entries[0].row.decode()
		}
	}
	return nil
}

// scanRecords iterates in key order over the records in an index that match args, and adds the read to w. It yields
// packed records as *row values, so that a snapshot need not decode them; see asRecord.
func scanRecords(w *Watch, txn *memdb.Txn, table, index string, args ...any) iter.Seq[any] {
	if p, changed := packedOwner(txn, table, index, args); p != nil {
		w.add(changed)
		entries := p.find(table, index, args...)
		return mergeRecords(txn, table, index, args, slices.Values(entries))
	}
	if w != nil {
		w.add(must(txn.Get(table, index, args...)).WatchCh())
	}

	// Only two kinds of lookups across jobs include packed records.
	packed := noEntries
	isWholeTable := index == "id" && len(args) == 0
	switch {
	case table == tableStages && index == "dataset":
		jobs := linkedJobs(w, txn, linkDataset+args[0].(string))
		packed = sortedEntries(jobs, table, index, args...)
	case isWholeTable && slices.Contains(packedTables, table):
		packed = packedEntries(w, txn, table)
	}
	return mergeRecords(txn, table, index, args, packed)
}

// noEntries is the empty sequence of index entries.
func noEntries(func(indexEntry) bool) {}

// asRecord converts a value from scanRecords to a record, decoding it if it is packed.
func asRecord[T any](value any) *T {
	if r, ok := value.(*row); ok {
		value = r.decode()
	}
	return value.(*T)
}

// mergeRecords merges the unpacked records that match args with the sorted packed entries, in key order.
func mergeRecords(txn *memdb.Txn, table, index string, args []any, packed iter.Seq[indexEntry]) iter.Seq[any] {
	return func(yield func(any) bool) {
		it := must(txn.Get(table, index, args...))
		unpacked := it.Next()
		for entry := range packed {
			for unpacked != nil && sortsBefore(table, index, unpacked, entry.key) {
				if !yield(unpacked) {
					return
				}
				unpacked = it.Next()
			}
			if !yield(entry.row) {
				return
			}
		}
		for unpacked != nil {
			if !yield(unpacked) {
				return
			}
			unpacked = it.Next()
		}
	}
}

// sortsBefore reports whether a record's key in an index is less than the given key.
func sortsBefore(table, index string, record any, key []byte) bool {
	recordKey := indexKeys(table, index, record)[0]
	return bytes.Compare(recordKey, key) < 0
}

// sortedEntries returns the entries of several packed jobs that match args, in key order.
func sortedEntries(jobs []*packedJob, table, index string, args ...any) iter.Seq[indexEntry] {
	var all []indexEntry
	for _, p := range jobs {
		all = append(all, p.find(table, index, args...)...)
	}
	slices.SortFunc(all, compareEntries)
	return slices.Values(all)
}

// packedEntries iterates over all packed records of a table by ID. It opens one job at a time.
func packedEntries(w *Watch, txn *memdb.Txn, table string) iter.Seq[indexEntry] {
	it := must(txn.Get(tablePacked, "id"))
	w.add(it.WatchCh())
	jobs := collectRecords[packedJob](it, 0)
	switch table {
	case tableCachedResults:
		return packedResults(jobs)
	case tableTasks, tableEvaluations: // these IDs have "/" after the job ID, which sorts differently from the zero byte in other keys
		slices.SortFunc(jobs, func(a, b *packedJob) int { return strings.Compare(a.job+"/", b.job+"/") })
	}
	return func(yield func(indexEntry) bool) {
		for _, p := range jobs {
			for _, e := range p.find(table, "id") {
				if !yield(e) {
					return
				}
			}
		}
	}
}

// packedResults returns the cached results of packed jobs in key order. Their keys do not begin with the job ID, so it
// must sort all of them. It copies the rows, so that the opened jobs can be garbage collected.
func packedResults(jobs []*packedJob) iter.Seq[indexEntry] {
	var all []indexEntry
	for _, p := range jobs {
		for _, e := range p.find(tableCachedResults, "id") {
			copied := &row{table: tableCachedResults, text: bytes.Clone(e.row.text)}
			all = append(all, indexEntry{key: bytes.Clone(e.key), row: copied})
		}
	}
	slices.SortFunc(all, compareEntries)
	return slices.Values(all)
}

// unpackedRecords returns the records of a table that are not packed.
func unpackedRecords[T any](txn *memdb.Txn, table string) []*T {
	return collectRecords[T](must(txn.Get(table, "id")), 0)
}
