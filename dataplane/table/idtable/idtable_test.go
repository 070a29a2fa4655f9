package idtable_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane/table/idtable"
)

// check checks a table whose rows are separated by slashes. The column "ID" has the IDs, and "Total" is a well-known label.
func check(text string) error {
	lines := strings.Split(text, "/")
	header := strings.Split(lines[0], ",")
	var rows []idtable.Row
	for k, line := range lines[1:] {
		cells := strings.Split(line, ",")
		rows = append(rows, idtable.Row{Number: int64(k + 2), Cells: cells, HasTotalLabel: slices.Contains(cells, "Total")})
	}
	return idtable.Check(header, rows, max(0, slices.Index(header, "ID")))
}

var cleanTables = map[string]string{
	"no rows":                         "Form,ID",
	"one student":                     "Name,ID/Ada,1",
	"empty rows at both ends":         "Form,ID//8c,21/8c,22/,/",
	"note below the table":            "Form,ID/8c,21/8c,22//Signed by the head,",
	"last student without an ID":      "Form,Name,ID/8c,Ada,21/8c,Ben,",
	"student whose ID is a count":     "Form,ID/8c,61/8c,62/8c,63/8c,3",
	"the same in a named form":        "Form,ID/Oak,61/Elm,62/Oak,63/Elm,3",
	"the same with two values":        "Name,Town,ID/Ada,Bath,61/Ben,York,62/Cy,Hull,2",
	"long name at a count":            "Name,ID/Ada Byron,9/Ben Okri,4/Cy de Vere,2/Di Ross,12/Ed Ames,7",
	"long name at the end of 1 to 4":  "Name,ID/Ada Byron,1/Ben Okri,4/Di Ross,2/Cy de Vere,3",
	"named form among numbered forms": "Form,ID/8c,9/Reception,4/8d,12/8d,7",
	"missing value at a count of 1":   "Form,ID/8c,9/,1/8c,4/8d,7",
	"one missing value of three":      "Form,Left,Name,ID/8c,1.6.,Ada,9/8c,2.6.,Ben,4/8d,1.6.,,2",
	"missing value in a numbering":    "Form,ID/8c,9/8c,8/8c,2/,3/8d,4",
	"one note at a count":             "Form,ID,Note/8c,2,moved/8c,5,/8c,9,",
	"user names and sparse notes":     "ID,Note/ada,/ben,moved/cy,/di,/ed,moved",
	"user name among codes":           "Name,ID/Ada,u1/Ben,admin/Cy,u3/Di,u4",
	"IDs with leading zeros":          "Form,ID/8c,061/8c,062/Reception,002",
	"plain list with empty rows":      "ID/61//62/63///3",
	"plain list of names":             "ID/ada//ben/cy",
	"plain list of codes and a name":  "ID/u1/u2//ada/u3",
}

var doubtfulTables = []struct {
	name, text string
	wantRow    int
}{
	{name: "empty row", text: "Form,ID/8c,21/,/8c,22", wantRow: 3},
	{name: "second table in other columns", text: "Form,ID/8c,21//,,8d,22", wantRow: 3},
	{name: "empty row in a list with notes", text: "ID/21,moved//22", wantRow: 3},
	{name: "note beside the IDs", text: "Form,ID/8c,21/Bleiben,/8c,22", wantRow: 3},
	{name: "note among the IDs", text: "ID,Form/u1,8c/u2,8c/Restent/u3,8d", wantRow: 4},
	{name: "two notes among the IDs", text: "ID,Form/Partent,/u1,8c/u2,8c/Restent,/u3,8d", wantRow: 2},
	{name: "note among user names", text: "ID,Form/ada,8c/ben,8c/Restent,/cy,8d", wantRow: 4},
	{name: "header in another language", text: "Name,ID/Ada Byron,21/Ben Okri,22/Nom,Identifiant/Cy Dale,23", wantRow: 4},
	{name: "header among user names", text: "Form,ID/8c,ada/8c,ben/Klasse,Kennung/8d,cy", wantRow: 4},
	{name: "header among first names", text: "Name,ID/Ada,21/Ben,22/Nom,Identifiant/Cy,23", wantRow: 4},
	{name: "note beside sparse notes", text: "ID,Note/u1,/u2,moved/Restent,/u3,", wantRow: 4},

	{name: "label among codes", text: "Form,ID/8c,4/8c,9/8d,11/Abgänge,3", wantRow: 5},
	{name: "label in another script", text: "Form,ID/8c,4/8c,9/合计,2", wantRow: 4},
	{name: "label among full names", text: "Name,ID/Ada Byron,4/Ben Okri,9/Cy Dale,11/Yhteensä,3", wantRow: 5},
	{name: "label among named forms", text: "Form,ID/Oak,9/Elm,4/Oak,6/Elm,12/Oak,7/Razem,5", wantRow: 7},
	{name: "label among first names", text: "Name,ID/Ada,61/Ben,62/Cy,63/Razem,3", wantRow: 5},
	{name: "well-known label among first names", text: "Name,ID/Ada,4/Ben,9/Total,2/Cy,7", wantRow: 4},
	{name: "label beyond the header", text: "ID/4/9/11/3,leavers in all", wantRow: 5},
	{name: "no label", text: "Form,ID/8c,4/8c,9/8d,11/,3", wantRow: 5},
	{name: "count with decimals", text: "Form,ID/8c,4.0/8c,9.0/Antal,2.0", wantRow: 4},
	{name: "count that completes 1 to 4", text: "Form,ID/8c,1/8c,2/8d,4/Antal,3", wantRow: 5},
	{name: "count of distinct IDs", text: "Form,ID/8c,4/8d,4/8c,9/Antal,2", wantRow: 5},
	{name: "total at the top", text: "Name,ID/Leavers in all,3/Ada Byron,4/Ben Okri,9/Cy Dale,11", wantRow: 2},
	{name: "totals at both ends", text: "Form,ID/Antal,2/8c,4/8c,9/Antal,2", wantRow: 2},
	{name: "one subtotal", text: "Form,ID/8c,4/8c,9/8c Ergebnis,2/8d,11", wantRow: 4},
	{name: "subtotal with empty cells", text: "Form,Name,Left,ID/8c,Ada,1.6.,4/8c,Ben,2.6.,9/8c,,,2/8d,Cy,1.6.,11", wantRow: 4},
	{name: "subtotals and a total", text: "Form,Name,ID/8c,Ada,4/8c,Ben,9/8c,,2/8d,Cy,11/8d,Di,7/8d,Ed,8/8d,,3/,,5", wantRow: 4},
	{name: "subtotals among first names", text: "Name,ID/Ada,61/Ben,62/Oak,2/Cy,63/Elm,1", wantRow: 4},
	{name: "counts that add up", text: "Form,ID/8c,4/8c,9/8d,11/8d,7/8d,8/Boys,3/Girls,2", wantRow: 7},
	{name: "count above a footer", text: "Form,ID/8c,4/8c,9/8d,11/Leavers,3/Year,2026", wantRow: 5},
	{name: "count above its parts", text: "Form,ID/8c,4/8c,9/8d,11/8d,7/Leavers,4/Boys,1/Girls,3", wantRow: 6},
	{name: "count that breaks the order", text: "Name,ID/Ada,2/Ben,5/Cy,9/Di,12/Razem,4", wantRow: 6},
	{name: "outdated count", text: "Form,ID/8c,61/8c,62/8d,63/Leavers,2", wantRow: 5},
	{name: "sum with a well-known label", text: "Name,ID/Ada,4/Ben,9/Total,13", wantRow: 4},
}

func TestCheck_AcceptsCleanTables(t *testing.T) {
	t.Parallel()
	for name, text := range cleanTables {
		t.Run(name, func(t *testing.T) {
			if err := check(text); err != nil {
				t.Errorf("error = %q, want none", err)
			}
		})
	}
}

func TestCheck_NamesTheDoubtfulRow(t *testing.T) {
	t.Parallel()
	for _, test := range doubtfulTables {
		t.Run(test.name, func(t *testing.T) {
			got := fmt.Sprint(check(test.text))
			if want := fmt.Sprintf("row %d ", test.wantRow); !strings.HasPrefix(got, want) {
				t.Errorf("error = %q, want the prefix %q", got, want)
			}
			if want := "plain list"; !strings.Contains(got, want) {
				t.Errorf("error = %q, want it to advise a %s", got, want)
			}
		})
	}
}

func FuzzCheck_IgnoresTrailingEmptyRows(f *testing.F) {
	for _, text := range cleanTables {
		f.Add(text)
	}
	for _, test := range doubtfulTables {
		f.Add(test.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want := fmt.Sprint(check(text))
		if got := fmt.Sprint(check(text + "/,/")); got != want {
			t.Errorf("with trailing empty rows: error = %q, want %q", got, want)
		}
	})
}
