package systemtest

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestModelList_MarksRolledBackVersions(t *testing.T) {
	t.Parallel()
	view := wire.ModelView{
		Model: wire.Model{Name: "latin", Rollbacks: []wire.Rollback{{Version: 2}}},
		List:  []wire.ModelVersion{{Model: "latin", Version: 1}, {Model: "latin", Version: 2}},
	}
	_, url := newFake(t, map[string][]any{"GET /v1/models/latin": {view}})
	o := cohort(t, "", nil, "model", "list", "latin", "--addr", url)
	o.expect(t, 0, "")
	for line := range strings.Lines(o.out) {
		got := strings.Contains(line, "rolled back")
		want := strings.HasPrefix(line, "latin@2")
		if got != want {
			t.Errorf("%q: marked = %t, want %t", line, got, want)
		}
	}
}
