package erasure_test

import (
	"slices"
	"testing"
	"time"

	"cohort/coordinator/ops/erasure"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// A running import may output a part of an older dataset again. The part is removed after the import, whether or not the
// import's dataset has it.
func TestErasure_KeepsFilesThatRunningStageMayOutput(t *testing.T) {
	t.Parallel()
	for _, imported := range [][]string{{"ada", "ben", "cem"}, {"cem"}} {
		c := newCluster(t)
		find := erasure.NewSearch(c.blobs)
		pass := func() erasure.Found {
			f, err := find(t.Context(), c.state.Read(), time.UnixMilli(1))
			if err != nil {
				t.Fatal(err)
			}
			c.apply(wire.CmdErase, f.Erase)
			return f
		}
		older, record := c.dataset("ada", "ben")
		isErased := func(p lake.Part) bool { return p.Hash != "" && c.state.Read().IsErased(p.Hash) }
		c.end("first", c.begin("first", stagekind.Import, nil), map[string]string{"dataset": record.ID}, record)
		token := c.begin("second", stagekind.Import, nil)
		c.forget("ada")
		for range 2 {
			if f := pass(); len(f.Removed) > 0 || !slices.Equal(f.Waiting, []string{"second"}) {
				t.Fatalf("during the import of %v: got %+v, want a wait without removals", imported, f)
			}
		}

		_, record = c.dataset(imported...)
		c.end("second", token, map[string]string{"dataset": record.ID}, record)
		if f := pass(); !slices.ContainsFunc(older.Parts, isErased) {
			t.Errorf("after the import of %v: got %+v, want the removal of the older part", imported, f)
		}
		if f := pass(); len(f.Students) != 1 {
			t.Errorf("after the removal: got %+v, want a complete erasure", f)
		}
	}
}

func TestErasure_KeepsFilesDuringAnEvaluation(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	_, record := c.dataset("ada", "ben")
	c.end("import", c.begin("import", stagekind.Import, nil), map[string]string{"dataset": record.ID}, record)
	c.begin("evaluate", stagekind.Evaluate, nil)
	c.forget("ada")
	if got := c.find().Removed; len(got) > 0 {
		t.Errorf("removed files = %v, want none", got)
	}
}
