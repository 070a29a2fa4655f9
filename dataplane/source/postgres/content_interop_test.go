//go:build interop

package postgres_test

import (
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
)

func TestPlan_NoticesChangesInJoinedTables(t *testing.T) {
	url := servers.StartPostgres(t).Database(t, "joined")
	c := servers.ConnectPostgres(t, url)
	const query = "SELECT a.xmin, a.id, student, item, name AS skill, note, correct, at, ms FROM attempts a JOIN skills USING (skill)"
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE TABLE skills AS SELECT 's' || k AS skill, 'n' || k AS name, '' AS note
FROM generate_series(0, 119) k; CREATE VIEW named AS `+query)
	for name, spec := range map[string]settings.Postgres{"query": {Query: query}, "view": {Table: "named"}} {
		t.Run(name, func(t *testing.T) {
			servers.Execute(t, c, "TRUNCATE attempts")
			servers.LoadAttempts(t, c, "attempts", 1, 20)
			p := newPuller(t, url, spec)
			p.pull(20) // the first plan is made without Watched, as in an earlier release
			p.src.Watched = []string{"student", "item", "skill", "correct", "at", "ms", ""}
			servers.LoadAttempts(t, c, "attempts", 21, 2)
			p.pull(2)
			servers.Execute(t, c, "UPDATE skills SET note = note || 'not mapped'")
			servers.LoadAttempts(t, c, "attempts", 23, 3)
			p.pull(3)
			servers.Execute(t, c, "UPDATE skills SET name = name || '+' WHERE skill = (SELECT skill FROM attempts WHERE id = 1)")
			_, _, err := p.src.Plan(t.Context(), p.last)
			mustBeChanged(t, err)
		})
	}
}
