package mask_test

import (
	"testing"

	"cohort/dataplane/mask"
)

// forgotten is a set of unmasked IDs of erased students.
type forgotten map[string]bool

func (f forgotten) Has(student string) bool     { return f[student] }
func (forgotten) FindMasked(_, _ string) string { return "" }

func TestMask_TreatsEquivalentIDsAsOneStudent(t *testing.T) {
	t.Parallel()
	today, before := mask.New([]byte("k")), mask.New([]byte("k"))
	before.Unseen = true
	for _, id := range []string{"ann\u00a0lee", "ann  lee", "ann lee\u200b"} {
		if today.Mask(id) != today.Mask("ann lee") {
			t.Errorf("%q is another student", id)
		}
		if before.Mask(id) == before.Mask("ann lee") {
			t.Errorf("%q is no longer the student that a data set has", id)
		}
	}
	if today.Mask("ann") != before.Mask("ann") {
		t.Error("an ordinary id is masked anew")
	}
	later := mask.New([]byte("k"))
	later.Forgotten = forgotten{"ann lee": true}
	if later.Mask("ann lee\u200b") != "" {
		t.Error("a forgotten student is there again")
	}
}
