package model

import (
	"strings"
	"testing"

	"cohort/cli/fields"
	"cohort/cli/humanize"
)

func TestTableCells_HaveRoundedNumbersAndDates(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ got, want string }{
		{humanize.RoundNumber(0.016666666), "0.01667"},
		{humanize.RoundNumber(-1234567.8), "-1234568"},
		{formatField("cut.at_us", "1700000000000000"), "2023-11-14T22:13:20Z"},
		{formatField("evaluation.gain", "-0.123456"), "-0.1235"},
		{formatField("list", `[0.111111,{"id":"1.234567","p":2.222222e-7}]`), `[0.1111,{"id":"1.234567","p":2.222e-07}]`},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestDiffRows_SummarizesItemsAndShortensValues(t *testing.T) {
	t.Parallel()
	rows := diffRows([]fields.Difference{
		{Field: "curriculum.easiness.q1"}, {Field: "curriculum.easiness.q2"}, {Field: "curriculum.skills", A: strings.Repeat("x", 999)},
	})
	if len(rows) != 2 || len(rows[0][1]) > 80 || !strings.Contains(rows[1][1], "2 items") {
		t.Errorf("got %q, want a short row and a count of 2 items", rows)
	}
}
