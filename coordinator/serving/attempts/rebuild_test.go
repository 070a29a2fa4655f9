package attempts

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// apply commits a command.
func (c *cluster) apply(number wire.Number, body any) {
	c.t.Helper()
	env, err := state.Envelope(number, body, "test", "")
	if err != nil {
		c.t.Fatal(err)
	}
	if out, err := c.propose(c.t.Context(), env); err != nil || out.Code != wire.OK {
		c.t.Fatal(out, err)
	}
}

// forget erases a student, and rewrites the segments without the student's attempts.
func (c *cluster) forget(student string) {
	c.t.Helper()
	f := wire.ForgottenStudent{Salt: []byte("salt"), ID: wire.HashStudent([]byte("salt"), student)}
	c.apply(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{f}})
	erase := wire.Erase{Students: []string{f.ID}}
	for _, s := range c.State.Read().AttemptSegments(0) {
		var all []wire.Attempt
		err := ReadSegment(c.t.Context(), c.Blobs, s, func(a wire.Attempt) error {
			if a.Student == student {
				a = wire.Attempt{Seq: a.Seq}
			}
			all = append(all, a)
			return nil
		})
		if err != nil {
			c.t.Fatal(err)
		}
		without, err := WriteSegment(c.t.Context(), c.Blobs, all)
		if err != nil {
			c.t.Fatal(err)
		}
		erase.Segments = append(erase.Segments, without)
	}
	c.apply(wire.CmdErase, erase)
}

// A rebuilt index has no trace of an erased student. The histories of all other students are unchanged, including their
// unsealed attempts.
func TestRebuildIndex_RemovesErasedStudent(t *testing.T) {
	const student = "ann-ann-ann-ann-ann"
	for _, dir := range []string{"", t.TempDir()} {
		c := newCluster(t, dir)
		c.putKey()
		record := func(from, to int) {
			for k := from; k < to; k++ {
				c.record(student, fmt.Sprint(k), true)
				c.record("bob", fmt.Sprint(k), k%3 == 0)
				c.record(fmt.Sprint("other", k%5), fmt.Sprint(k), true)
			}
		}
		record(0, 20)
		if err := c.Seal(t.Context()); err != nil {
			t.Fatal(err)
		}
		record(20, 30)
		want := c.record("bob", "29", 29%3 == 0)
		open := c.pages(3)
		if dir != "" && !indexHas(t, dir, student) {
			t.Fatal("the search finds nothing before")
		}

		c.forget(student)
		var readers sync.WaitGroup
		for range 3 {
			readers.Go(func() {
				for range 50 {
					if h, err := c.HistoryOf(t.Context(), nil, "bob"); err != nil || h.total() != uint64(len(want)) {
						t.Errorf("meanwhile: %v", err)
					}
				}
			})
		}
		if err := c.RebuildIndex(t.Context()); err != nil {
			t.Fatal(err)
		}
		readers.Wait()
		if dir != "" && indexHas(t, dir, student) {
			t.Error("the student is still in a file")
		}
		if d := cmp.Diff(want, c.record("bob", "29", 29%3 == 0)); d != "" {
			t.Error(d)
		}
		c.IsIndexClean = func(*state.View) bool { return true } // list the index without the filter
		var others []wire.StudentSummary
		for _, s := range open {
			if s.ID != c.MaskedID(student) {
				others = append(others, s)
			}
		}
		if d := cmp.Diff(others, c.pages(3)); d != "" || len(others) != 6 {
			t.Errorf("students: %s", d)
		}
		if h, err := c.historyOf(t.Context(), c.State.Read(), nil, student); err != nil || h.total() != 0 {
			t.Errorf("the student has %d attempts: %v", h.total(), err)
		}
		commands := c.commands
		if _, err := c.Record(t.Context(), nil, student, []wire.Attempt{{Student: student, ID: "new", Skill: "s1"}}); err == nil || c.commands != commands {
			t.Errorf("an attempt of a forgotten student: %v, %d commands", err, c.commands-commands)
		}
		longer := c.record("bob", "last", true)
		if err := c.Seal(t.Context()); err != nil || len(longer) != len(want)+1 { // sealing must handle the erased student's emptied attempts, which are still in the tail
			t.Errorf("%d answers, %v", len(longer), err)
		}
		if d := cmp.Diff(longer, c.record("bob", "last", true)); d != "" {
			t.Errorf("sealed: %s", d)
		}
		if d := cmp.Diff(len(others), len(c.pages(100))); d != "" {
			t.Errorf("students after sealing: %s", d)
		}
	}
}

func indexHas(t *testing.T, dir, text string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) != 1 {
		t.Fatal(files, err)
	}
	data, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Contains(data, []byte(text))
}
