package systemtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// statementLine returns an xAPI statement about the item q. rest holds the result and the time.
func statementLine(actor, verb, rest string) string {
	return fmt.Sprintf(`{"actor":{%s},"verb":{"id":%q},"object":{"id":"q"},%s}`+"\n", actor, verb, rest)
}

func accountOf(site, name string) string {
	return fmt.Sprintf(`"account":{"homePage":%q,"name":%q}`, site, name)
}

// answerLines returns n correct answers of an actor, each at its own time.
func answerLines(actor string, n int) string {
	var all strings.Builder
	for k := range n {
		all.WriteString(statementLine(actor, "answered", fmt.Sprintf(`"result":{"success":true},"timestamp":%d`, 1_770_000_000+k)))
	}
	return all.String()
}

// gradeLine returns a Caliper GradeEvent. attempt holds the keys of the attempt.
func gradeLine(day, score int, attempt string) string {
	return fmt.Sprintf(`{"@context":"c","id":"event-%d","action":"Graded","actor":"grader","eventTime":"2026-05-%02[1]dT12:00:00Z",`+
		`"generated":{"scoreGiven":%d,"maxScore":2},"object":{%s}}`+"\n", day, score, attempt)
}

func expectPreview(t *testing.T, log string, want ...string) {
	t.Helper()
	o := cohort(t, "", unreachable, "data", "import", "--preview", log)
	for _, text := range want {
		if o.code != 0 || !strings.Contains(o.out, text) || strings.Contains(o.out+o.err, "several sites") {
			t.Errorf("got %+v, want %q and no warning about sites", o, text)
		}
	}
}

func TestDataImport_DetectsColumnsFromAllRecords(t *testing.T) {
	t.Parallel()
	const (
		mbox    = `"mbox":"mailto:s1@example.org"`
		attempt = `"id":"a1","assignee":"s1","assignable":"q"`
		ended   = attempt + `,"endedAtTime":"2026-05-01T08:00:00Z"`
	)
	east := accountOf("https://east.example.org", "17")
	west := accountOf("https://west.example.org", "17")
	launched := statementLine(west, "launched", `"timestamp":1770000000`)
	for name, c := range map[string]struct {
		log  string
		want []string
	}{
		"every identifier": {
			answerLines(mbox, 150) + answerLines(east, 2) + answerLines(`"openid":"https://id.example.org/3"`, 2) + answerLines(`"mbox_sha1sum":"ab12"`, 2),
			[]string{"of 4 students", "actor.mbox || actor.account.name || actor.mbox_sha1sum || actor.openid"},
		},
		"a late second site":    {answerLines(east, 9000) + answerLines(west, 2), []string{"of 2 students", "student: actor.account.homePage + actor.account.name,"}},
		"sites and mailboxes":   {answerLines(east, 2) + answerLines(mbox, 2) + answerLines(west, 2), []string{"of 3 students"}},
		"two forms of one site": {answerLines(east, 2) + answerLines(accountOf("http://East.example.org/", "18"), 2), []string{"student: actor.account.name,"}},
		"a site without answers": {
			strings.Repeat(launched, 2500) + answerLines(east, 2), []string{"student: actor.account.name,", " 2 answers"},
		},
		"a late skill": {
			strings.Repeat(launched, 150) + answerLines(east+`},"context":{"extensions":{"https://example.org/skill":"add"}`, 2), []string{"example.org/skill"},
		},
		"every form of result and time": {
			answerLines(mbox, 2) + statementLine(mbox, "answered", `"result":{"score":{"scaled":-0.5}},"stored":1770000100`) +
				statementLine(mbox, "answered", `"result":{"score":{"raw":3,"max":3}},"timestamp":1770000200`),
			[]string{" 4 answers, 75 % right"},
		},
		"the newest grade is read first": {gradeLine(9, 2, ended) + gradeLine(2, 0, ended), []string{" 1 answer", "100 % right", "2026-05-01"}},
		"numbered attempts": {
			gradeLine(2, 0, attempt+`,"count":1`) + gradeLine(3, 0, attempt+`,"count":2`) + gradeLine(4, 2, attempt+`,"count":2`), []string{" 2 answers, 50 % right"},
		},
		"entities as IDs and as objects": {
			gradeLine(2, 0, ended) + gradeLine(3, 2, `"id":"a2","assignee":{"id":"s1"},"assignable":{"id":"q"}`), []string{"of 1 student", " 2 answers"},
		},
		"a comment":              {"# exported on Monday\n" + answerLines(mbox, 2) + "// page 2\n" + answerLines(east, 2), []string{"of 2 students"}},
		"a comment above a list": {"/* export\n   2 */\n[\n" + answerLines(mbox, 1) + "," + answerLines(east, 1) + "]", []string{"of 2 students"}},
		"a comment above a long object": {
			"// export\n{\"statements\":[" + strings.Repeat(launched+",", 20_000) + answerLines(mbox, 1) + "]}", []string{"of 1 student"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			expectPreview(t, write(t, "log.json", c.log), c.want...)
		})
	}
}

func TestDataImport_DetectsIdentifiersAcrossFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for k, actor := range []string{`"mbox":"mailto:s1@example.org"`, accountOf("https://east.example.org", "5"), accountOf("https://west.example.org", "5")} {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(k, ".jsonl")), []byte(answerLines(actor, 2)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expectPreview(t, dir, "of 3 students")
}

func TestDataImport_DetectsIdentifiersInFlattenedStatements(t *testing.T) {
	t.Parallel()
	expectPreview(t, write(t, "log.csv", "actor.mbox,actor.account.homePage,actor.account.name,verb.id,object.id,result.success,timestamp\n"+
		"mailto:s1@example.org,,,answered,q,true,1\n,east,5,answered,q,true,2\n,west,5,answered,q,false,3\n"), "of 3 students")
}

func TestDataImport_WarnsIfAMappingMergesSites(t *testing.T) {
	t.Parallel()
	log := write(t, "log.json", answerLines(accountOf("https://east.example.org", "5"), 2)+answerLines(accountOf("https://west.example.org", "5"), 3))
	o := cohort(t, "", unreachable, "data", "import", "--preview", "--student", "actor.account.name", log)
	if !strings.Contains(o.out, "of 1 student") || !strings.Contains(o.out+o.err, "'actor.account.homePage + actor.account.name'") {
		t.Errorf("got %+v, want 1 student and the setting that adds the site", o)
	}
}

func TestDataImport_RejectsAGroupThatIsOneOfTheIdentifiers(t *testing.T) {
	t.Parallel()
	log := write(t, "log.json", answerLines(`"mbox":"mailto:s1@example.org"`, 1)+answerLines(accountOf("https://east.example.org", "5"), 1))
	if o := cohort(t, "", unreachable, "data", "import", "--preview", "--groups", "actor.mbox", log); o.code == 0 || !strings.Contains(o.err, "unmasked") {
		t.Errorf("got %+v, want an error, because groups are stored unmasked", o)
	}
}
