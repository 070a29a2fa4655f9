//go:build interop

package postgres_test

import (
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
)

func groupColumns(t *testing.T, url string) {
	servers.Execute(t, servers.ConnectPostgres(t, url), `
CREATE TABLE logs (n int PRIMARY KEY, student text, item text, skill text, correct int, at timestamp, ms float, school text, grade int);
INSERT INTO logs VALUES (1, 'u', 'i', 's', 1, '2024-01-01', 1.5, 'north', 7), (2, 'u', 'i', 's', 0, '2024-01-02', 1.5, NULL, 8)`)
	p := newPuller(t, url, settings.Postgres{Table: "logs", Key: "n", Batch: 7})
	p.columns.ID, p.columns.Groups = "n", []string{"school", "grade"}
	events := p.pull(2)
	for k, values := range [][]string{{"north", "7"}, {"", "8"}} {
		if want := dataplane.JoinGroups(values); events[k].Groups != want {
			t.Errorf("row %d: got the groups %q, want %q", k+1, events[k].Groups, want)
		}
	}
}
