package postgres

import (
	"fmt"
	"slices"
	"strings"
)

// contentSQL returns the SQL for a hash of a row's key and watched columns. The hash detects changes in a query or a
// view, whose rows keep their xmin when a joined table changes. contentSQL returns "" if no columns are watched, or if
// the target is a table, where xmin is enough.
func (t *pgTarget) contentSQL(watched []string) string {
	if !t.derived || len(watched) == 0 {
		return ""
	}
	watched = usedColumns(t.columnNames(), watched...)
	var names []string
	for _, c := range t.columns {
		if slices.Contains(watched, c.Name) {
			names = append(names, "q."+pgQuote(c.Name))
		}
	}
	slices.Sort(names) // a view may be recreated with its columns in another order
	return fmt.Sprintf(`hashtextextended(ROW(%s)::text COLLATE "C", 0)`, strings.Join(append(names, t.key), ", "))
}

// hasOtherContent reports whether the values of the rows that a plan covers have changed.
func (sum *pgSummary) hasOtherContent(plan *pgPlan) bool {
	return plan.Content != "" && sum.oldContent != "" && sum.oldContent != plan.Content
}
