package student

import (
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"cohort/coordinator/wire"
)

var doubtfulLists = []struct{ name, text, column, wantErr string }{
	{name: "sqlite3", text: "312|north\n58|south\n", wantErr: "line 1"},
	{name: "sqlite3 with a header", text: "student_id|campus\n312|north\n", wantErr: "line 1"},
	{name: "sqlite3 with the columns user and id", text: "user|id\nada|4\n", wantErr: "line 1"},
	{name: "sqlite3 line mode", text: "login = ada\n\nlogin = ben\n", wantErr: "line 1"},
	{name: "sqlite3 quote mode", text: "'ada'\n'ben'\n", wantErr: "line 1"},
	{name: "sqlite3 HTML mode", text: "<TR><TD>4</TD>\n</TR>\n", wantErr: "line 1"},
	{name: "sqlite3 box mode", text: "┌────┐\n│ id │\n├────┤\n│ 4  │\n", wantErr: "line 1"},
	{name: "Markdown", text: "| user_id | x |\n|---|---|\n| 4 | 1 |\n", column: "user_id", wantErr: "row 2"},
	{name: "psql", text: " user_id \n---------\n       4\n(1 row)\n", wantErr: "line 2"},
	{name: "psql with two columns", text: " user_id | x \n---------+---\n       4 | 1\n", column: "user_id", wantErr: "row 2"},
	{name: "psql -A", text: "user_id\n4\n(1 row)\n", wantErr: "line 3"},
	{name: "psql -xA", text: "user_id|4\n\nuser_id|7\n", column: "user_id", wantErr: "repeats the header"},
	{name: "mysql", text: "+---------+\n| user_id |\n+---------+\n|       4 |\n", wantErr: "line 1"},
	{name: "pandas DataFrame", text: "   user_id\n0        4\n", wantErr: "line 2"},
	{name: "pandas footer", text: "user_id\n4\ndtype: int64\n", wantErr: "line 3"},
	{name: "pandas without index", text: "312 2025-06-30\n58 2025-07-04\n", wantErr: "line 1"},
	{name: "NumPy array", text: "[4]\n", wantErr: "line 1"},
	{name: "column name", text: "pupil_no\nada\nben\n", wantErr: `--column "pupil_no"`},
	{name: "unknown header", text: "\nMatrikel\n4\n7\n", wantErr: "line 2"},
	{name: "quoted header", text: "\"x\"\n\"ada@x.org\"\n", wantErr: "line 1"},
	{name: "title", text: "Our leavers\nada\nben\n", wantErr: "line 1"},
	{name: "repeated header", text: "student\nada\nStudent\nben\n", wantErr: "line 3"},
	{name: "second list", text: "Leaving\n700\n701\n\nStaying\n702\n", column: "Leaving", wantErr: "line 5"},
	{name: "second table", text: "student,form\nu1,8c\n\nu2,8d\n", wantErr: "row 3 is empty"},
	{name: "subtotal", text: "form;student\n8c;4\n8c;9\n8c Anzahl;2\n8d;11\n", wantErr: "row 4 may have a total"},
	{name: "role instead of a header", text: "4,student\n7,admin\n", wantErr: "--column"},
	{name: "column name with a digit", text: "auth0_id\na4\nb7\n", wantErr: "line 1"},
	{name: "code above numbers", text: "Column1\n4\n7\n", wantErr: "line 1"},
	{name: "two sparse columns", text: "4,\n,9\n7,\n", wantErr: "--column"},
	{name: "space between thousands", text: "student\n1\u00a0004\n", wantErr: "line 2"},
	{name: "column position", text: "4|1\n7|0\n", column: "1", wantErr: "position"},
	{name: "thousands separator", text: "student\n\"1,004\"\n", wantErr: "line 2"},
	{name: "full-width digits", text: "7\n１００４\n", wantErr: "line 2"},
}

// expectRejection checks that err is not nil, and that its text contains part.
func expectRejection(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want one with %q", part)
	}
	if !strings.Contains(err.Error(), part) {
		t.Errorf("error = %q, want it to contain %q", err, part)
	}
}

func TestParseStudentList_RejectsDoubtfulText(t *testing.T) {
	t.Parallel()
	for _, test := range doubtfulLists {
		t.Run(test.name, func(t *testing.T) {
			_, err := parseStudentList(t.Context(), "ids.txt", []byte(test.text), test.column)
			expectRejection(t, err, test.wantErr)
		})
	}
}

func TestParseStudentList_RejectsHiddenRows(t *testing.T) {
	t.Parallel()
	book := excelize.NewFile()
	defer book.Close() //nolint:errcheck // in memory
	if err := book.SetSheetCol("Sheet1", "A1", &[]string{"student", "ada", "ben"}); err != nil {
		t.Fatal(err)
	}
	if err := book.SetRowVisible("Sheet1", 3, false); err != nil {
		t.Fatal(err)
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	_, err = parseStudentList(t.Context(), "ids.xlsx", data.Bytes(), "")
	expectRejection(t, err, `row 3 of the sheet "Sheet1"`)
}

func TestDescribeUnseen_NamesEveryIDWithoutData(t *testing.T) {
	t.Parallel()
	unseen := wire.FoundStudent{Student: "ada"}
	for _, test := range []struct {
		name  string
		found []wire.FoundStudent
		want  string
	}{
		{name: "none unseen", found: []wire.FoundStudent{{Attempts: 1}, {Forgotten: true}}},
		{name: "one unseen", found: []wire.FoundStudent{unseen, {Attempts: 1}}, want: `the student ID "ada" has no data`},
		{name: "all unseen", found: []wire.FoundStudent{unseen, unseen}, want: `none of the 2 student IDs has any data: "ada", "ada"`},
		{
			name: "many unseen", found: append(slices.Repeat([]wire.FoundStudent{unseen}, 12), wire.FoundStudent{Forgotten: true}),
			want: `12 student IDs have no data: "ada"` + strings.Repeat(`, "ada"`, 11),
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, _, _ := strings.Cut(describeUnseen(test.found), ".")
			if got != test.want {
				t.Errorf("warning begins with %q, want %q", got, test.want)
			}
		})
	}
}
