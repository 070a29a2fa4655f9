package decode_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// Concatenated files have headers between their rows.
func TestHeader_RepeatedHeaderRemapsFollowingRows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, want, left string }{
		"the same":      {"u,a,k1,1,1\nuser,item,skill,right,at\nv,b,k2,0,2\n", "a:k1 b:k2 ", "1 repeats the header at log.csv, row 3;"},
		"another order": {"u,a,k1,right,1\n\ufeffuser,skill,at,item,right\nv,k2,2,b,no\n", "a:k1 b:k2 ", "1 repeats the header at log.csv, row 3;"},
		"more columns":  {"u,a,k1,1,1\nUser,Item,hint,Skill,Right,At\nv,b,x,k2,0,2\n", "a:k1 b:k2 ", "1 repeats the header at log.csv, row 3;"},
		"words as data": {"ann,item,time,right,1\n", "item:time ", ""},
	} {
		plain := tabletest.Columns()
		plain.ID = ""
		events, stats, err := tabletest.ReadText(t, "user,item,skill,right,at\n"+c.text, plain)
		got := ""
		for _, e := range events {
			got += e.Item + ":" + e.Skill + " "
		}
		if err != nil || got != c.want || tabletest.DescribeDrops(stats) != c.left {
			t.Errorf("%s: %q, %q, %v", name, got, tabletest.DescribeDrops(stats), err)
		}
	}
	_, _, err := tabletest.ReadText(t, tabletest.Header+"1,u,a,k1,1,1\nid,user,item,topic,right,at\n2,v,b,k2,0,2\n", tabletest.Columns())
	if fault, ok := errors.AsType[*dataplane.InputError](err); !ok || fault.Row != 3 || fault.Column != "skill" {
		t.Errorf("a header without a column: %v", err)
	}
}

func TestHeader_RejectsDuplicateOfMappedColumn(t *testing.T) {
	t.Parallel()
	var events []dataplane.Event
	text := "user,item,skill,correct,at,id,ms, skill\nu,i,k,1,1,1,1,l\n"
	logtest.MustFail(t, table.ScanFile(t.Context(), tabletest.TextFile("log.csv", text), tabletest.Collect(&events)), "log.csv", `column "skill"`, "more than one column")
	text = strings.Replace(text, ", skill", ",other,other", 1)
	if err := table.ScanFile(t.Context(), tabletest.TextFile("log.csv", strings.Replace(text, ",l\n", ",l,l\n", 1)), tabletest.Collect(&events)); err != nil {
		t.Errorf("columns that nobody asks for: %v", err)
	}
}

func TestHeader_OutcomeWordIsNotAColumnName(t *testing.T) {
	t.Parallel()
	columns := tabletest.ColumnsOf("user_id", "", "skill_id", "correct", "order_id")
	for _, text := range []string{
		"who,what,how,nth\ns1,t1,INCORRECT,1\ns1,t2,CORRECT,2\n",
		"who,what,how,nth\nann,sums,Correct,first\n",
		"Report,,,\nwho,what,correct,topic\ns1,t1,1,sums\n",
	} {
		_, _, err := tabletest.ReadText(t, text, columns)
		logtest.MustFail(t, err, "The file has who, what")
		header, err := decode.Header(t.Context(), tabletest.TextFile("log.csv", text))
		if err != nil {
			t.Fatal(err)
		}
		if header[0] != "who" {
			t.Errorf("guessed header = %q, want the row that begins with who", header)
		}
	}
}
