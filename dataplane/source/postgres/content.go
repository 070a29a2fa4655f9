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

// checkContent returns an error if the values of previously extracted rows have changed.
func (s *pgSession) checkContent(t *pgTarget, sum *pgSummary, before *pgPlan) error {
	if before == nil || before.Content == "" || sum.oldContent == "" || sum.oldContent == before.Content {
		return nil
	}
	const text = "the values of previously extracted rows have changed, probably in a joined table"
	if s.p.RowsMayChange { // the worker rereads the rows by itself, as soon as a standby has caught up
		return s.changedError(t.name, text)
	}
	return s.changedError(t.name, text+". To read all rows again, run the job once with --set fresh=true, which discards the stored "+
		"answers that the source no longer has; if values are meant to change, "+pgFullHint)
}
