package postgres

import (
	"slices"
	"testing"
)

func TestSummarizeLocks_RepeatsNoOtherLocks(t *testing.T) {
	view := pgRelation{name: "latest", isView: true, isLockable: true}
	parent := pgRelation{name: "log", isLockable: true}
	pruned := pgRelation{name: "log", isLockable: true, skipsChildren: true}
	partition := pgRelation{name: "may", isLockable: true}
	denied := pgRelation{name: "june"}
	for name, test := range map[string]struct {
		relations []pgRelation
		want      []string
	}{
		"all partitions":  {relations: []pgRelation{view, parent, partition, denied}, want: []string{"latest", "log", "may"}},
		"some partitions": {relations: []pgRelation{view, pruned, partition, denied}, want: []string{"ONLY log", "ONLY may"}},
		"only the view":   {relations: []pgRelation{view, {name: "log", skipsChildren: true}, denied}},
	} {
		t.Run(name, func(t *testing.T) {
			got := summarizeLocks(test.relations).tables
			if !slices.Equal(got, test.want) {
				t.Errorf("tables = %q, want %q", got, test.want)
			}
		})
	}
}
