//go:build interop

package postgres_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
)

func namesAndExpressions(t *testing.T, url string) {
	reader := createUser(t, url, "without_maximum")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, `CREATE SCHEMA "App"; CREATE TABLE "App"."Attempt" AS SELECT 1 AS id, NULL AS mail, 'u' AS "userId",
'other' AS "SKILL", 'exact' AS skill, 'i' AS "a + b", 3 AS "Score", 4 AS "maxScore", date '1970-01-02' AS day, time '00:01' AS clock;
CREATE TABLE bonus AS SELECT 1 AS "Points"; CREATE VIEW "Quiz ""A"".1" AS SELECT a.xmin, * FROM "App"."Attempt" a, bonus;
GRANT USAGE ON SCHEMA "App" TO without_maximum;
GRANT SELECT (xmin, id, mail, "userId", skill, "a + b", "Score", day, clock) ON "App"."Attempt" TO without_maximum`)
	columns := settings.Columns{
		Student: "absent || mail || user_id", Item: "a + b", Skill: "skill", Time: "day + clock",
		Correct: settings.Correct{Column: "score + max_score", Threshold: 0.5},
	}
	want := []dataplane.Event{{Student: mask.New([]byte("key")).Mask("u"), Item: "i", Skill: "exact", Correct: true, Time: 86_460e6}}
	var p *puller
	for _, table := range []string{`"App"."Attempt"`, "App.Attempt", `"Quiz ""A"".1"`} {
		p = newPuller(t, url, settings.Postgres{Table: table})
		p.columns = columns
		p.src.Watched = []string{"score + points"}
		if diff := cmp.Diff(want, p.pull(1)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", table, diff)
		}
	}
	servers.Execute(t, c, `UPDATE bonus SET "Points" = 2`)
	_, _, err := p.src.Plan(t.Context(), p.last)
	mustBeChanged(t, err)

	p = newPuller(t, reader, settings.Postgres{Table: "App.Attempt"})
	p.columns = columns
	plan, _, err := p.src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for student, want := range map[string]string{
		"user_id":      `GRANT SELECT ("maxScore") ON "App"."Attempt"`,
		"mail + ID":    "cannot be the student column",
		"mail + $file": `column "$file": no such column`,
		"Skill":        `column "Skill": no such column`, // two columns match
	} {
		p.columns.Student = student
		_, _, err := p.read(plan)
		mustBeInput(t, err, want)
	}
}
