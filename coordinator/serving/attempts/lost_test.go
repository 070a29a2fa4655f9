package attempts

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// Later corrections refer to answers and to a correction in the lost segment. Some of the later corrections are sealed,
// and one is in the tail.
func TestWriteOff_KeepsCorrectionsOfLostAttempts(t *testing.T) {
	for _, dir := range []string{"", t.TempDir()} {
		c := newCluster(t, dir)
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		send := func(corrects bool, id string, right bool) {
			t.Helper()
			_, err := c.send(corrects, wire.Attempt{ID: id, Student: "ann", Skill: id, Correct: right})
			must(err)
		}
		send(false, "kept", true)
		must(c.Seal(t.Context()))
		send(true, "kept", false)
		send(false, "lost", true)
		send(false, "sealed", true)
		send(false, "tail", true)
		must(c.Seal(t.Context()))
		send(true, "kept", true)
		send(true, "sealed", false)
		must(c.Seal(t.Context()))
		send(true, "tail", false)

		lost := c.State.Read().AttemptSegments(0)[1]
		placeholder, err := WritePlaceholder(t.Context(), c.Blobs, lost)
		must(err)
		c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: lost.Hash, Reason: "test", Placeholder: &placeholder})
		if _, err := c.HistoryThrough(t.Context(), nil, "ann", 1); !errors.Is(err, errStaleIndex) {
			t.Errorf("before the rebuild: got %v, want %v", err, errStaleIndex)
		}
		must(c.RebuildIndex(t.Context()))

		send(true, "sealed", true)
		send(false, "lost", false) // the ID of a lost attempt can be used again
		h, err := c.HistoryOf(t.Context(), nil, "ann")
		must(err)
		answers, err := h.Answers(0, h.End)
		must(err)
		got := map[string]bool{}
		for _, a := range answers {
			got[a.Skill] = a.Correct
		}
		if d := cmp.Diff(map[string]bool{"kept": true, "sealed": true, "tail": false, "lost": false}, got); d != "" || len(answers) != 4 || h.Lost != 4 {
			t.Errorf("got %d answers and %d lost attempts, want 4 and 4 (-want +got):\n%s", len(answers), h.Lost, d)
		}
		if stored, err := c.index.lostCount(); dir != "" && stored != 4 {
			t.Errorf("the index file has a lost count of %d, %v; want 4", stored, err)
		}
	}
}

// An erasure cannot read a written-off segment, so it does not learn of other spellings of the student's ID there, such
// as "12.0" for "12". Only a rebuild removes them from the index.
func TestForgetInIndex_RebuildsStaleIndex(t *testing.T) {
	t.Parallel()
	c := newCluster(t, t.TempDir())
	c.putKey()
	for _, student := range []string{"12.0", "bob"} {
		c.apply(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: "1", Student: student, Skill: "s"}}})
		check(t, c.Seal(t.Context()))
	}
	lost := c.State.Read().AttemptSegments(0)[0]
	placeholder, err := WritePlaceholder(t.Context(), c.Blobs, lost)
	check(t, err)
	c.apply(wire.CmdWriteOffBlob, wire.WriteOffBlob{Hash: lost.Hash, Reason: "test", Placeholder: &placeholder})

	masks, blobs := [][]byte{access.MaskStudent(testKey, "12")}, c.Blobs
	c.Blobs = lake.NewMemory()
	if err := c.ForgetInIndex(t.Context(), masks); !errors.Is(err, lake.ErrNotFound) {
		t.Errorf("with unreadable segments: got %v, want %v", err, lake.ErrNotFound)
	}
	c.Blobs = blobs
	check(t, c.ForgetInIndex(t.Context(), masks))
	if seqs, err := c.SeqsOf(t.Context(), "12.0"); err != nil || len(seqs) != 0 {
		t.Errorf("the other spelling has the entries %v, %v; want none", seqs, err)
	}
}
