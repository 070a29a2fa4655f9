package state

import (
	"slices"
	"strconv"

	"github.com/hashicorp/go-memdb"

	"cohort/coordinator/wire"
)

// tailEntry is an entry of a journal's tail.
type tailEntry struct {
	Journal string `json:"journal"`
	Seq     uint64 `json:"seq"`
	wire.JournalEntry
}

func tailKey(e *tailEntry) []byte { return append(textKey(e.Journal), numberKey(e.Seq)...) }

func journalOf(txn *memdb.Txn, name string) wire.Journal {
	if j := firstRecord[wire.Journal](txn, tableJournals, "id", name); j != nil {
		return *j
	}
	return wire.Journal{Name: name}
}

// appendJournal appends entries to a journal's tail. It returns the sequence number of the last entry, in decimal.
func (t *tx) appendJournal(c wire.AppendJournal) (string, *wire.Error) {
	if c.Journal == "" || len(c.Entries) == 0 {
		return "", refuseWith(wire.CodeInvalid, "appending to a journal requires the journal's name and an entry")
	}
	j := journalOf(t.Txn, c.Journal)
	for _, e := range c.Entries {
		j.Last++
		j.TailBytes += int64(len(e.Data))
		t.put(tableJournalTails, &tailEntry{Journal: j.Name, Seq: j.Last, JournalEntry: e})
	}
	t.put(tableJournals, &j)
	return strconv.FormatUint(j.Last, 10), nil
}

// sealJournal stores a new segment of a journal. A segment that starts right after the sealed entries replaces the
// oldest entries of the tail. Any other segment replaces the existing segments with the same range. The command is
// rejected if the journal's revision is no longer c.Revision.
func (t *tx) sealJournal(c wire.SealJournal) (string, *wire.Error) {
	j := journalOf(t.Txn, c.Journal)
	s := c.Segment
	if c.Revision != j.Revision {
		return "", refuseWith(wire.CodeConflict, "journal %s has revision %d, not %d", j.Name, j.Revision, c.Revision)
	}
	if s.Records == "" || s.Last < s.First || s.Last > j.Last {
		return "", refuseWith(wire.CodeInvalid, "segment %q with entries %d to %d is invalid: it needs a blob and a range within journal %s, which ends at entry %d", s.Records, s.First, s.Last, j.Name, j.Last)
	}

	if s.First == j.Sealed+1 {
		t.sealTail(&j, s)
	} else if err := t.replaceSegments(&j, s); err != nil {
		return "", err
	}
	j.Revision++
	t.put(tableJournals, &j)
	return j.Name, nil
}

// sealTail deletes the oldest entries of a journal's tail, and appends the segment that now holds them.
func (t *tx) sealTail(j *wire.Journal, s wire.JournalSegment) {
	for j.Sealed < s.Last {
		j.Sealed++
		entry := firstRecord[tailEntry](t.Txn, tableJournalTails, "id", j.Name, j.Sealed)
		j.TailBytes -= int64(len(entry.Data))
		t.remove(tableJournalTails, entry)
	}
	j.Segments = append(slices.Clip(j.Segments), s) // existing views share the old slice, so append must copy it
}

// replaceSegments replaces consecutive segments of a journal with s, which must cover exactly the same entries.
func (t *tx) replaceSegments(j *wire.Journal, s wire.JournalSegment) *wire.Error {
	first := slices.IndexFunc(j.Segments, func(old wire.JournalSegment) bool { return old.First == s.First })
	last := slices.IndexFunc(j.Segments, func(old wire.JournalSegment) bool { return old.Last == s.Last })
	if first < 0 || last < 0 {
		return refuseWith(wire.CodeInvalid, "journal %s has no segments that cover exactly the entries %d to %d", j.Name, s.First, s.Last)
	}
	t.supersede(j.Segments[first : last+1])
	j.Segments = slices.Replace(slices.Clone(j.Segments), first, last+1, s)
	return nil
}

// Journal returns a journal, which is empty if nothing was appended to it.
func (v *View) Journal(name string) wire.Journal { return journalOf(v.txn, name) }

// Journals lists the journals that have entries.
func (v *View) Journals() []*wire.Journal {
	return allRecords[wire.Journal](v, nil, tableJournals, "id")
}

// JournalEntry returns an entry from a journal's tail. It returns false if the entry is sealed or does not exist yet.
func (v *View) JournalEntry(name string, seq uint64) (wire.JournalEntry, bool) {
	if e := firstRecord[tailEntry](v.txn, tableJournalTails, "id", name, seq); e != nil {
		return e.JournalEntry, true
	}
	return wire.JournalEntry{}, false
}

// Replaced returns a channel that is closed when a snapshot restore replaces the state behind this view.
func (v *View) Replaced() <-chan struct{} { return v.dropped }
