package state_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/wire"
)

func TestSealJournal_RejectsGapsAndStaleRevisions(t *testing.T) {
	l := newLog(t)
	seal := func(revision, first, last uint64) wire.SealJournal {
		return wire.SealJournal{Journal: "j", Revision: revision, Segment: wire.JournalSegment{First: first, Last: last, Records: fmt.Sprint(first, "-", last)}}
	}
	l.declined(wire.CmdAppendJournal, wire.AppendJournal{Journal: "j"}, wire.CodeInvalid, "an entry")
	for k := range 6 {
		l.must(wire.CmdAppendJournal, wire.AppendJournal{Journal: "j", Entries: []wire.JournalEntry{{Data: []byte("abc"), Blobs: []string{fmt.Sprint("part", k+1)}}}})
	}
	if l.s.Read().Empty() {
		t.Error("a backup could be restored over the journal")
	}
	l.declined(wire.CmdSealJournal, seal(0, 2, 3), wire.CodeInvalid, "no segments that cover exactly the entries 2 to 3")
	l.declined(wire.CmdSealJournal, seal(0, 1, 7), wire.CodeInvalid, "ends at entry 6")
	l.must(wire.CmdSealJournal, seal(0, 1, 2))
	l.declined(wire.CmdSealJournal, seal(0, 1, 2), wire.CodeConflict, "revision 1, not 0")
	l.must(wire.CmdSealJournal, seal(1, 3, 4))
	l.must(wire.CmdSealJournal, seal(2, 5, 5))
	before := l.s.Read()
	l.declined(wire.CmdSealJournal, seal(3, 1, 3), wire.CodeInvalid, "no segments that cover exactly the entries 1 to 3")
	l.must(wire.CmdSealJournal, seal(3, 1, 4))
	var needed []string
	for _, r := range l.s.Read().References() {
		needed = append(needed, r.Hash)
	}
	if j := l.s.Read().Journal("j"); fmt.Sprint(needed) != "[1-4 5-5 part6]" || j.TailBytes != 3 || before.Journal("j").Segments[0].Last != 2 {
		t.Errorf("%+v needs %v, and was %+v", j, needed, before.Journal("j"))
	}
}
