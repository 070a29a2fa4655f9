package state

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

var (
	// ErrSnapshot is wrapped by every error about a snapshot that can't be read.
	ErrSnapshot = errors.New("state: bad snapshot")
	// ErrNewer is returned for a snapshot written by a newer release. It wraps ErrSnapshot.
	ErrNewer = fmt.Errorf("%w: written by a newer release", ErrSnapshot)
)

// snapshotLine is one line of a snapshot. The first line has only Version, and the last line has End and Count. Each
// line in between holds one record.
type snapshotLine struct {
	Version int             `json:"version,omitempty"` // from snapshotVersion
	Table   string          `json:"table,omitempty"`
	Record  json.RawMessage `json:"record,omitempty"`
	End     bool            `json:"end,omitempty"`
	Count   int             `json:"count,omitempty"`
}

// WriteTo writes the state as lines of JSON: a header, then each record, table by table in the
// order of their keys, and an end line with the number of records.
func (v *View) WriteTo(w io.Writer) (int64, error) {
	return v.write(w, func(string) []*View { return []*View{v} })
}

// WriteBackup is like WriteTo, but omits the certificate authorities (CAs) and their private keys. The cluster that
// restores a backup keeps its own CAs.
func (v *View) WriteBackup(w io.Writer) (int64, error) {
	return v.write(w, func(table string) []*View {
		if table == tableAuthorities {
			return nil
		}
		return []*View{v}
	})
}

// WriteRestored writes the snapshot with which a cluster restores a backup. The receiver is the backup's state, and the
// own argument is the cluster's current state. The cluster keeps its certificate authorities and cleaned-disk records.
// It also keeps its tokens, because a token in the backup may have been revoked since.
func (v *View) WriteRestored(w io.Writer, own *View) (int64, error) {
	return v.write(w, func(table string) []*View {
		if table == tableAuthorities || table == tableCleanedDisks || table == tableTokens {
			return []*View{own}
		}
		return []*View{v}
	})
}

// write writes a snapshot at the feature level of v. For each table, viewsFor returns the views whose records are
// written. If two records have the same key, the later record wins on restore.
func (v *View) write(w io.Writer, viewsFor func(table string) []*View) (int64, error) {
	counter := &countWriter{w: bufio.NewWriter(w)}
	e := json.NewEncoder(counter)
	if err := e.Encode(snapshotLine{Version: snapshotVersion(v.Level())}); err != nil {
		return counter.n, err
	}
	count := 0
	for _, t := range snapshotTables() {
		for _, view := range viewsFor(t.schema.Name) {
			n, err := view.writeTable(e, t.schema.Name)
			if err != nil {
				return counter.n, err
			}
			count += n
		}
	}
	if err := e.Encode(snapshotLine{End: true, Count: count}); err != nil {
		return counter.n, err
	}
	return counter.n, counter.w.Flush()
}

// writeTable writes the records of a table, and returns their number.
func (v *View) writeTable(e *json.Encoder, name string) (count int, err error) {
	for record := range scanRecords(nil, v.txn, name, "id") {
		text, err := encodeRecord(record)
		if err != nil {
			return count, fmt.Errorf("encode %s: %w", name, err)
		}
		if err := e.Encode(snapshotLine{Table: name, Record: text}); err != nil {
			return count, err
		}
		count++
	}
	return count, nil
}

// encodeRecord returns the JSON of a value from scanRecords. A packed record already has its JSON.
func encodeRecord(record any) ([]byte, error) {
	if packed, ok := record.(*row); ok {
		return packed.text, nil
	}
	return json.Marshal(record)
}

// IsLastLine reports whether text is the end line of a snapshot. A snapshot without an end line is truncated.
func IsLastLine(text []byte) bool {
	if !bytes.HasPrefix(text, []byte(`{"end":true`)) {
		return false
	}
	var line snapshotLine
	err := json.Unmarshal(text, &line)
	return err == nil && line.End
}

// countWriter counts the bytes written to w.
type countWriter struct {
	w *bufio.Writer
	n int64
}

func (c *countWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}

// Hash returns the SHA-256 of the snapshot in hex. Replicas with equal states have equal hashes.
func (v *View) Hash() string {
	h := sha256.New()
	must(v.WriteTo(h))
	return hex.EncodeToString(h.Sum(nil))
}

// Restore replaces the state with a snapshot. If it returns an error, the state is unchanged. Raft calls it from the
// goroutine that calls Apply.
func (s *Store) Restore(r io.Reader) error {
	db := newDatabase()
	if err := loadSnapshot(db, r); err != nil {
		return err
	}
	s.mu.Lock()
	s.db = db
	close(s.dropped)
	s.dropped = make(chan struct{})
	s.mu.Unlock()
	s.notifyChanged()
	return nil
}

// loadSnapshot reads a snapshot into an empty database.
func loadSnapshot(db *memdb.MemDB, r io.Reader) error {
	decoder := json.NewDecoder(bufio.NewReader(r))
	var header snapshotLine
	if err := decoder.Decode(&header); err != nil {
		return fmt.Errorf("%w: first line: %w", ErrSnapshot, err)
	}
	if err := checkSnapshotVersion(header.Version); err != nil {
		return err
	}

	txn := db.Txn(true)
	defer txn.Abort()
	t := &tx{Txn: txn}
	if err := t.loadRecords(decoder); err != nil {
		return err
	}
	t.deriveStageFields()
	t.resetErasureMemo()
	t.packTouchedJobs()
	txn.Commit()
	return nil
}

// loadRecords inserts the records of a snapshot, up to its end line.
func (t *tx) loadRecords(decoder *json.Decoder) error {
	types := map[string]func() any{}
	for _, table := range snapshotTables() {
		types[table.schema.Name] = table.newRecord
	}
	for count := 0; ; count++ {
		var line snapshotLine
		if err := decoder.Decode(&line); err != nil {
			return fmt.Errorf("%w: after %d records: %w", ErrSnapshot, count, err)
		}
		if line.End {
			if line.Count != count {
				return fmt.Errorf("%w: it has %d records, but its last line says %d", ErrSnapshot, count, line.Count)
			}
			return nil
		}

		record, err := decodeRecord(types, line)
		if err != nil {
			return err
		}
		if j, ok := record.(*wire.Job); ok {
			t.shareSpec(j)
			t.touchJob(j.ID)
		}
		if err := t.Insert(line.Table, record); err != nil {
			return fmt.Errorf("%w: %w", ErrSnapshot, err)
		}
	}
}

// decodeRecord decodes a line's record into the type of its table.
func decodeRecord(types map[string]func() any, l snapshotLine) (any, error) {
	newRecord := types[l.Table]
	if newRecord == nil {
		return nil, fmt.Errorf("%w: unknown table %q", ErrSnapshot, l.Table)
	}
	record := newRecord()
	if err := json.Unmarshal(l.Record, record); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrSnapshot, l.Table, err)
	}
	return record, nil
}

// deriveStageFields restores what a snapshot omits from each stage: the wait count, and in some cases the resolved inputs.
func (t *tx) deriveStageFields() {
	for _, s := range listRecords[wire.Stage](nil, t.Txn, tableStages, "id") {
		derived := *s
		derived.Waits = t.countWaits(s)
		t.setWaits(s.Job, s.Name, derived.Waits)

		if derived.Waits > 0 {
			t.put(tableStages, &derived)
		} else if s.Resolved == nil {
			t.restoreInputs(&derived)
			t.put(tableStages, &derived)
		}
	}
}

// countWaits returns the number of a stage's dependencies that are not done, plus one if the stage is an open fan.
func (t *tx) countWaits(s *wire.Stage) int {
	count := 0
	if s.Fan && !s.Closed {
		count++
	}
	for _, name := range s.After {
		if dependency := t.stage(s.Job, name); dependency == nil || dependency.Status != wire.Done {
			count++
		}
	}
	return count
}
