package table_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func plainColumns() settings.Columns {
	return settings.Columns{Student: "user", Item: "item", Skill: "skill", Correct: settings.Correct{Column: "ok"}, Time: "at"}
}

func TestLookup_UsesAllRowsOfAnItem(t *testing.T) {
	t.Parallel()
	const log = "user,item,ok,at\nann,a,1,1\nann,b,0,2\n"
	s := tabletest.Selection{Columns: plainColumns(), Lookup: "item,skill\na,add\nb,\na,add\nb,sub\na,\"['mul','add']\"\n"}
	s.Expect(t, log, "a add true", "a mul true", "b sub false")
	s.Filters = []settings.Filter{{Column: "skill", Drop: []string{"mul"}}}
	s.Expect(t, log, "b sub false")
	s.Filters, s.Rules = nil, schema.ExportRules
	s.Expect(t, log, "a add true")
}

func TestLookup_RejectsConflictingAnswerKeys(t *testing.T) {
	t.Parallel()
	c := plainColumns()
	c.Correct.Equals = "key"
	_, err := table.ReadLookup(t.Context(), tabletest.TextFile("items.csv", "item,key\na,B\na,b\na,C\n"), settings.Lookup{Take: []string{"key"}}, c)
	if err == nil || !strings.Contains(err.Error(), "row 4") {
		t.Errorf("got %v, want an error in row 4", err)
	}
}

func TestResolve_DropsAttemptsAfterDroppedFirstAttempt(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: plainColumns(), Filters: []settings.Filter{{Column: "mode", Drop: []string{"preview"}}}}
	s.Columns.ID, s.Columns.Updated, s.Columns.Correct.Drop = "item", settings.FirstRecord, []string{"HINT", "STUDY"}
	const log = `user,item,skill,ok,at,mode
ann,hinted,s,1,2,
ann,hinted,,HINT,1,
bob,hinted,s,0,3,
ann,tied,s,HINT,4,
ann,tied,s,1,4,
ann,studied,s,STUDY,5,
ann,studied,s,1,6,
ann,previewed,s,0,7,preview
ann,previewed,s,1,8,
ann,partial,s,0.5,9,
ann,partial,s,1,10,
ann,late,s,0,11,
ann,late,s,HINT,12,
ann,late,s,1,13,
`
	s.Expect(t, log, "hinted s false", "studied s true", "late s false", "late s true")
	s.Rules, s.Filters = schema.ExportRules, nil
	s.Expect(t, log[:strings.Index(log, "bob")], "hinted s true")
}

func TestResolve_KeepsAnswersWithoutAnIDAfterAHint(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: plainColumns()}
	s.Columns.ID, s.Columns.Updated, s.Columns.Correct.Drop = "id", settings.FirstRecord, []string{"HINT"}
	s.Expect(t, "user,item,skill,ok,at,id\nann,a,s,HINT,1,\nann,a,s,1,2,\n", "a s true")
}

func TestResolve_DropsAnAnswerWhoseNewestRecordIsFiltered(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: plainColumns(), Filters: []settings.Filter{{Column: "status", Drop: []string{"invalid"}}}}
	s.Columns.ID, s.Columns.Updated = "id", "revision"
	const log = `user,item,skill,ok,at,id,revision,status
ann,withdrawn,s,1,1,7,1,ok
ann,withdrawn,s,1,1,7,2,invalid
ann,restored,s,0,2,8,3,ok
ann,restored,s,1,2,8,2,invalid
bob,withdrawn,s,0,3,7,1,ok
bob,tied,s,0,4,9,1,ok
bob,tied,s,0,4,9,1,invalid
bob,unnamed,s,0,5,,1,ok
bob,unnamed,s,0,5,,2,invalid
bob,unnamed,s,1,6,,1,ok
`
	s.Expect(t, log, "restored s false", "withdrawn s false", "unnamed s true")
}

func TestResolve_DropsVoidedXAPIStatements(t *testing.T) {
	t.Parallel()
	const voided = "http://adlnet.gov/expapi/verbs/voided"
	answer := func(id, item string) string {
		return fmt.Sprintf(`{"id":%q,"actor":{"mbox":"mailto:a@b.c"},"verb":{"id":"v"},"object":{"id":%q},"result":{"success":true},"at":1}`, id, item)
	}
	void := func(id, target string) string {
		return fmt.Sprintf(`{"id":%q,"actor":{"openid":"t"},"verb":{"id":%q},"object":{"objectType":"StatementRef","id":%q},"at":2}`, id, voided, target)
	}
	rows := []string{void("v1", "B"), answer("a", "q1"), answer("b", "q2"), answer("c", "q3"), void("v2", "c"), void("v3", "elsewhere")}
	s := tabletest.Selection{Columns: settings.Columns{Student: "actor.mbox", Skill: "object.id", Correct: settings.Correct{Column: "result.success"}, Time: "at"}}
	for _, text := range []string{
		strings.Join(rows, "\n"), `{"statements":[` + strings.Join(rows, ",") + "]}",
		"id,actor.mbox,verb.id,object.id,result.success,at\na,m,v,q1,true,1\nb,m,v,q2,true,1\nv1,," + voided + ",b,,2\nv3,," + voided + ",x,,2\n",
	} {
		if n := s.Expect(t, text, " q1 true").UnreadVoided(); n != 1 {
			t.Errorf("got %d unread voided statements, want 1", n)
		}
	}
	s.Expect(t, "actor.mbox,object.id,result.success,at\nm,q1,true,1\n", " q1 true")
}

func TestFilter_KeepsAndDropsValues(t *testing.T) {
	t.Parallel()
	s := tabletest.Selection{Columns: plainColumns(), Filters: []settings.Filter{
		{Column: "staff", Drop: []string{"true"}}, {Column: "mode", Keep: []string{"1", ""}}, {Column: "item", Drop: []string{"absent"}},
	}}
	for _, text := range []string{
		"user,item,skill,ok,at,staff,mode\n,a,s,?,1,True,1\nann,b,s,1,2,False,1.0\nann,c,s,1,3,False,2\nann,d,s,0,4,False,NA\n",
		`{"user":"t","item":"a","skill":"s","ok":1,"at":1,"staff":true,"mode":1}
{"user":"ann","item":"b","skill":"s","ok":1,"at":2,"mode":1}
{"user":"ann","item":"c","skill":"s","ok":1,"at":3,"mode":2}
{"user":"ann","item":"d","skill":"s","ok":0,"at":4}`,
	} {
		r := s.Expect(t, text, "b s true", "d s false")
		if d := r.Stats.Dropped; len(d) != 2 || d[0].Rows != 1 || d[1].Rows != 1 {
			t.Errorf("got %+v, want one row for each of two filters", d)
		}
		if got := r.UnmatchedFilters(); len(got) != 1 || !slices.Equal(got[0].Values, []string{"absent"}) {
			t.Errorf("got unmatched filters %+v, want the item absent", got)
		}
	}
}
