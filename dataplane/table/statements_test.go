package table_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func statementMapping(student string) settings.Columns {
	return tabletest.ColumnsOf(student, "object.id", "object.id", "result.success", "timestamp")
}

func statementText(site, name, objectType, item string) string {
	return fmt.Sprintf(`{"actor":{"account":{"homePage":%q,"name":%q}},"verb":{"id":"evaluated"},"object":{"objectType":%q,"id":%q},`+
		`"result":{"success":true},"timestamp":1}`+"\n", site, name, objectType, item)
}

func TestResolve_DropsParentXAPIStatements(t *testing.T) {
	t.Parallel()
	log := statementText("east", "1", "GroupActivity", "p") + statementText("east", "1", "Activity", "p_2_1")
	s := tabletest.Selection{Columns: statementMapping("actor.account.name")}
	s.Expect(t, log, "p_2_1 p_2_1 true")
	s.Rules = schema.CheckedRules
	s.Expect(t, log, "p p true", "p_2_1 p_2_1 true")
	s.Rules = schema.IdentityRules
	s.Filters = []settings.Filter{{Column: "object.objectType", Keep: []string{"GroupActivity"}}}
	s.Expect(t, log, "p p true")
}

func TestResolve_FindsLowerCaseXAPIColumnsInDatabaseTable(t *testing.T) {
	t.Parallel()
	rows := []map[string]string{
		{"id": "1", "verb_id": "evaluated", "object_id": "p", "object_objecttype": "GroupActivity"},
		{"id": "2", "verb_id": "evaluated", "object_id": "p_2_1", "object_objecttype": "Activity"},
	}
	var got []string
	r := &table.Reader{
		Mapper: table.NewMapper(tabletest.ColumnsOf("actor_account_name", "object_id", "object_id", "result_success", "at"), mask.New(nil), table.Bounds{}),
		Emit:   func(e dataplane.Event) error { got = append(got, e.Item); return nil },
	}
	err := r.Resolve(func(to *table.Reader) error {
		for _, row := range rows {
			row["actor_account_name"], row["result_success"], row["at"] = "s", "1", "1"
			var v schema.Values
			for f, name := range to.Names() {
				if _, ok := row[name]; !ok && name != "" {
					return &dataplane.InputError{Column: name, Text: "no such column"}
				}
				v[f] = row[name]
			}
			if err := to.Row(func() string { return "row" }, &v); err != nil {
				return err
			}
		}
		return nil
	})
	if !slices.Equal(got, []string{"p_2_1"}) || err != nil {
		t.Errorf("got %q, %v; want only the question", got, err)
	}
}

// erasedID is a dataplane.Forgotten with one student.
type erasedID string

func (e erasedID) Has(student string) bool       { return student == string(e) }
func (e erasedID) FindMasked(_, _ string) string { return "" }

func TestResolve_DropsErasedAccountWithOrWithoutSiteInID(t *testing.T) {
	t.Parallel()
	const name, withSite = "actor.account.name", "actor.account.homePage + actor.account.name"
	log := statementText("https://east", "17", "", "a") + statementText("https://west", "17", "", "b") + statementText("https://east", "170", "", "c")
	for _, c := range []struct{ student, erased, want string }{
		{name, "17", "c"},
		{withSite, "17", "c"},
		{"actor.mbox || " + withSite, "17", "c"},
		{withSite, "https://east / 17", "bc"},
		{name, "https://east / 17", "bc"},
		{withSite, "7", "abc"},
		{withSite, "https://east", "abc"},
		{name + " + actor.account.homePage", "https://east", "abc"},
		{name + " + actor.account.homePage", "17", "c"},
		{name + " + actor.account.homePage", "https://east / 17", "bc"},
	} {
		masker := mask.New(nil)
		masker.Forgotten = erasedID(c.erased)
		got := ""
		r := &table.Reader{
			Mapper: table.NewMapper(statementMapping(c.student), masker, table.Bounds{}),
			Emit:   func(e dataplane.Event) error { got += e.Item; return nil },
		}
		err := r.Resolve(func(to *table.Reader) error { return table.ScanFile(t.Context(), tabletest.TextFile("log", log), to) })
		if got != c.want || err != nil {
			t.Errorf("%s with %q erased: got the items %q, %v; want %q", c.student, c.erased, got, err, c.want)
		}
	}
}

func TestMapper_CountsNegativeScoresAsWrong(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		scores    string
		threshold float64
		rules     schema.Rules
		want      string // 1 for right and 0 for wrong, or "" if the file is rejected
	}{
		{scores: "1;-0.25;0;-0,5;\u22120.33;-25%", want: "100000"},
		{scores: "-1;1;-0.5", want: "010"},
		{scores: "-1;1;0.5", threshold: 0.5, want: "011"},
		{scores: "4;-1;0", threshold: 4, want: "100"},
		{scores: "4;-2;0", threshold: 1, want: "100"},
		{scores: "4 / 4;-1 / 4", want: "10"},
		{scores: "1;0;-1"},
		{scores: "1;0;-1.0", threshold: 0.5},
		{scores: "1;-0.25;-99"},
		{scores: "1;-0.25", rules: schema.CheckedRules},
	} {
		log := "user\tskill\tok\tat\n"
		for score := range strings.SplitSeq(c.scores, ";") {
			log += "ann\tk\t" + score + "\t1\n"
		}
		columns := tabletest.ColumnsOf("user", "", "skill", "ok", "at")
		columns.Correct.Threshold = c.threshold
		answers, err := tabletest.ScanAnswers(t, tabletest.TextFile("log", log), columns, func(m *table.Mapper) { m.Rules = c.rules })
		got := strings.NewReplacer("ann||k|true|-", "1", "ann||k|false|-", "0").Replace(strings.Join(answers, ""))
		if (err != nil) != (c.want == "") || (err == nil && got != c.want) {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestWide_CountsNegativeScoresAsWrong(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: settings.WideColumns()}
	s.Columns.Student = "user"
	s.Columns.Time = schema.ColumnRow
	s.Expect(t, "user,Q. 1 /4.00,Q. 2 /4.00,Q. 3 /1.00\nu,4.00,-1.00,-0.25\n", "Q. 1 Q. 1 true", "Q. 2 Q. 2 false", "Q. 3 Q. 3 false")
}
