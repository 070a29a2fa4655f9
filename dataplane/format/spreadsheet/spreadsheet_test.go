package spreadsheet_test

import (
	"encoding/csv"
	"strings"
	"testing"

	"cohort/dataplane/format/spreadsheet"
)

func TestWriter_EscapesFormulasButNotNumbers(t *testing.T) {
	for field, want := range map[string]string{
		"=SUM(1)": "'=SUM(1)", "@A1": "'@A1", "+A1": "'+A1", "-1+2": "'-1+2", "-": "'-", "\t=1": "'\t=1", "\r=1": "'\r=1", "\n=1": "'\n=1",
		" =1": "' =1", `=A("x","y")`: `'=A("x","y")`, "-Inf": "'-Inf", "-1\n=2": "'-1\n=2", "'=1": "''=1", "'-5": "''-5",
		"-5": "-5", "-0.25": "-0.25", "-1.5e-07": "-1.5e-07", "+3": "+3", "-.5": "-.5",
		"": "", "a=b": "a=b", "'tis": "'tis", "12+45": "12+45",
	} {
		var out strings.Builder
		if err := spreadsheet.WriteAll(&out, [][]string{{"x", field}}); err != nil {
			t.Fatal(err)
		}
		if row, err := csv.NewReader(strings.NewReader(out.String())).Read(); err != nil || row[1] != want {
			t.Errorf("%q: got %q, %v; want %q", field, row, err, want)
		}
	}
}
