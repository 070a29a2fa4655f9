package student

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cohort/cli/exitcode"
	"cohort/coordinator/wire"
)

var studentListCases = []struct{ name, text, column, want, wantErr string }{
	{name: "plain", text: "ada\nben", want: "ada+ben"},
	{name: "Windows", text: "\ufeffStudent ID\r\nada\r\n\r\n ben \r\nada\r\n", want: "ada+ben"},
	{name: "UTF-16", text: "\xff\xfea\x00\r\x00\n\x00\xe9\x00", want: "a+é"},
	{name: "classic Mac OS", text: "renée\rben\r", want: "renée+ben"},
	{name: "Windows-1252", text: "ren\xe9e\rben\r", wantErr: "save the file as UTF-8"},
	{name: "Windows-1252 in another column", text: "student,town\nada,K\xf6ln\n", want: "ada"},
	{name: "Windows-1252 in a second header", text: "student,Sch\xfcler\nada,ben\n", wantErr: "save the file as UTF-8"},
	{name: "spellings", text: "id\n12\n12.0\n012\n", want: "12+012"},
	{name: "quotes and empty cells", text: "\"a,b\";;\n;;\nben;;\n", want: "a,b+ben"},
	{name: "separator line", text: "sep=;\nada\nben\n", want: "ada+ben"},
	{name: "mixed IDs", text: "ada\nben\nguest-41\n", want: "ada+ben+guest-41"},
	{name: "mixed IDs after a code", text: "guest-41\nada\nben\n", want: "guest-41+ada+ben"},
	{name: "addresses", text: "ada@x.org\n-5\n7\n", want: "ada@x.org+-5+7"},
	{name: "names", text: "Ada Lovelace\nBen O'Neill\n", want: "Ada Lovelace+Ben O'Neill"},
	{name: "xAPI accounts", text: "https://lms/ / 7\nsite / ada\n", want: "https://lms/ / 7+site / ada"},
	{name: "bars and spaces below a header", text: "student\nauth0|7\npupil 8\n", want: "auth0|7+pupil 8"},
	{name: "quoted IDs", text: "\"auth0|7\"\n\"(3 rows)\"\n\"--\"\n", want: "auth0|7+(3 rows)+--"},
	{name: "quoted header as an ID", text: "student\n\"student\"\n", want: "student"},
	{name: "sqlite3 with a named column", text: "user_id|seen\n4|2024\n", column: "user_id", want: "4"},
	{name: "psql -t", text: "       4\n       7\n\n", want: "4+7"},
	{name: "pandas CSV", text: ",user_id\n0,4\n1,7\n", want: "4+7"},
	{name: "pandas CSV with semicolons", text: ";user_id\n0;4\n1;7\n", want: "4+7"},
	{name: "empty cells in a table", text: "student,name,,\n4,Ada,,\n,Ben,,\n", want: "4"},
	{name: "an ID like a header", text: "student\nada\nuser\nben\n", want: "ada+user+ben"},
	{name: "a title or an ID", text: "Leavers\nuser\nben\n", wantErr: "ids.csv, line 2"},
	{name: "a title", text: "Leavers\nuser\nben\n", column: "user", want: "ben"},
	{name: "named header", text: "\nNumber\n7\n", column: "number", want: "7"},
	{name: "table", text: "name;student_id\nAda;7\nBen;8\n", want: "7+8"},
	{name: "chosen column", text: "user_id,student_id\n1,7\n", column: "student_id", want: "7"},
	{name: "JSON lines", text: `{"student": "ada"}` + "\n", want: "ada"},
	{name: "two candidates", text: "user_id,student_id\n1,7\n", wantErr: "--column"},
	{name: "row numbers", text: "id,pupil_no\n1,7\n", wantErr: "--column"},
	{name: "missing column", text: "ada\nben\n", column: "number", wantErr: "number"},
	{name: "rounded number", text: "7\n\n1.23E+15\n", wantErr: "ids.csv, line 3"},
}

func TestParseStudentList_ReadsFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	for _, test := range studentListCases {
		t.Run(test.name, func(t *testing.T) {
			list, err := parseStudentList(t.Context(), "ids.csv", []byte(test.text), test.column)
			if test.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), test.wantErr) {
					t.Errorf("error = %v, want %q", err, test.wantErr)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(list.ids, "+"); got != test.want {
				t.Errorf("IDs = %q, want %q", got, test.want)
			}
		})
	}
}

func FuzzParseStudentList_GivesSafeAndDistinctFileNames(f *testing.F) {
	for _, test := range studentListCases {
		f.Add(test.text)
	}
	for _, test := range doubtfulLists {
		f.Add(test.text)
	}
	f.Add("ada\nAda\n../../x\na/b\na_b\na\\b\n..\n" + strings.Repeat("x", 300))
	f.Fuzz(func(t *testing.T, text string) {
		list, err := parseStudentList(t.Context(), "ids.csv", []byte(text), "")
		if err != nil {
			return
		}
		owners := map[string]string{}
		for _, id := range list.ids {
			name := strings.ToLower(certificateFileName(id))
			if name != filepath.Base(name) {
				t.Errorf("name for %q = %q, want no directory", id, name)
			}
			if len(name) > 100 {
				t.Errorf("name for %q has %d bytes, want at most 100", id, len(name))
			}
			if other, ok := owners[name]; ok {
				t.Errorf("%q and %q both get the name %q, want distinct names", id, other, name)
			}
			owners[name] = id
		}
	})
}

func TestSplitErasureRequest_LimitsStudentsAndBytes(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		students, idBytes int
		want              []int
	}{
		{students: 5_000, idBytes: 36, want: []int{5_000}},
		{students: 5_001, idBytes: 36, want: []int{5_000, 1}},
		{students: 50, idBytes: 64 << 10, want: []int{48, 2}},
	} {
		students := slices.Repeat([]wire.StudentToForget{{Student: strings.Repeat("x", test.idBytes)}}, test.students)
		var got []int
		for _, batch := range splitErasureRequest(wire.ForgetStudentsRequest{Students: students}) {
			got = append(got, len(batch.Students))
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("batch sizes = %v, want %v", got, test.want)
		}
	}
}

func TestMissingCertificates_ExitWithConflictWhilePending(t *testing.T) {
	t.Parallel()
	var missing missingCertificates
	missing.addStudent("ada", &wire.Error{Code: wire.CodeConflict})
	if got := exitcode.ClassOf(missing.asError()); got != exitcode.Conflict {
		t.Errorf("exit code = %d, want %d", got, exitcode.Conflict)
	}
}

func TestPreviewIDs_ShowsBothEnds(t *testing.T) {
	t.Parallel()
	for ids, want := range map[string]string{
		"abcdefg":     `"a", "b", "c", "d", "e", "f", "g"`,
		"abcdefghijk": `"a", "b", "c", "d", "e", ..., "g", "h", "i", "j", "k"`,
	} {
		if got := previewIDs(strings.Split(ids, "")); got != want {
			t.Errorf("preview = %s, want %s", got, want)
		}
	}
}

func TestPreviewFound_ShowsBothEnds(t *testing.T) {
	t.Parallel()
	ids := strings.Split("abcdefghijkl", "")
	got := ""
	for line := range strings.Lines(previewFound(ids, make([]wire.FoundStudent, len(ids)))) {
		got += line[:1]
	}
	if want := "abcde.hijkl1"; got != want {
		t.Errorf("first characters of the lines = %q, want %q", got, want)
	}
}
