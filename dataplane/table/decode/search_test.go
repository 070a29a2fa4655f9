package decode_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// searchedLog has the student 5. The wanted ID, 17, is only an item.
const searchedLog = "user,item,skill,correct,at\n5,17,sets,1,100\n"

// archiveOfPairs returns a zip file. The arguments alternate between names and contents.
func archiveOfPairs(t testing.TB, pairs ...string) string {
	t.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for pair := range slices.Chunk(pairs, 2) {
		w, err := archive.Create(pair[0])
		if err == nil {
			_, err = w.Write([]byte(pair[1]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// locateID returns the strongest evidence that a search finds for an ID.
func locateID(t *testing.T, q table.StudentSearch, content, wanted string) string {
	t.Helper()
	found := map[table.IDSource]bool{}
	err := q.Run(t.Context(), tabletest.TextFile("upload", content), func(id string, from table.IDSource) {
		found[from] = found[from] || id == wanted
	})
	_, isInput := errors.AsType[*dataplane.InputError](err)
	switch {
	case err != nil && !isInput:
		t.Fatalf("error = %v, want none or an input error", err)
	case found[table.FromColumn]:
		return "column"
	case found[table.FromAccountName]:
		return "account"
	case found[table.FromText]:
		return "text"
	case isInput:
		return "unreadable"
	}
	return "absent"
}

func TestSearch_ReadsEveryPartOfAFile(t *testing.T) {
	t.Parallel()
	const (
		with      = searchedLog + "17,1,,maybe,never\n"
		object    = `{"user":5,"item":17,"skill":"s","correct":1,"at":1}`
		statement = `{"actor":{"account":{"homePage":"east","name":"17"}},"item":1,"skill":"s","correct":1,"at":1}`
		fullID    = "actor.account.homePage + actor.account.name"
	)
	beside := func(name, content string) string { return archiveOfPairs(t, "log.csv", searchedLog, name, content) }
	parquetOf := func(user int64) string {
		rows := logtest.Answers(2) // the second answer has the skill 17
		rows[0].User = user
		return string(logtest.ParquetBytes(t, rows))
	}
	compressed := string(gzipBytes(t, []byte(searchedLog)))
	for _, tc := range []struct {
		name, content, student, id, want string
		mayBeWrong, isWide               bool
	}{
		{name: "other column", content: searchedLog, want: "absent"},
		{name: "invalid values", content: with, want: "column"},
		{name: "other spelling", content: searchedLog + " 17.0,1,s,1,1\n", want: "column"},
		{name: "summary label", content: searchedLog + "Media,1,s,1,1\n", id: "Media", want: "column"},
		{name: "short row", content: searchedLog + "17,1\n", want: "text"},
		{name: "another student's short row", content: searchedLog + "6,1\n", want: "absent"},
		{name: "short row with a joined ID", content: searchedLog + "6,1\n", student: "user + skill", want: "unreadable"},
		{name: "open quote", content: searchedLog + "ada,\"1,s,1,1\n6,1,s,1,1\n", id: "ada", want: "text"},
		{name: "title", content: "Report for a.b@example.org.\n" + searchedLog, id: "a.b@example.org", want: "text"},
		{name: "missing column", content: with, student: "pupil", want: "text"},
		{name: "wrong column", content: with, student: "skill", mayBeWrong: true, want: "text"},
		{name: "usual column", content: searchedLog, mayBeWrong: true, want: "absent"},
		{name: "swapped values", content: searchedLog + "1,1,s,ada,1\n", mayBeWrong: true, id: "ada", want: "text"},
		{name: "wide row without answers", content: "user,Q1,Q2\n5,1,0\n17,,\n", isWide: true, want: "column"},
		{name: "blocks", content: "17,2\n1,2\n1,2\n1,0\nNA\nNA\n", student: "user_id", want: "column"},
		{name: "compressed", content: compressed, want: "absent"},
		{name: "truncated", content: compressed[:len(compressed)-9], want: "unreadable"},
		{name: "JSON", content: object, want: "absent"},
		{name: "JSON without other keys", content: object + "\n" + `{"user":17}`, want: "column"},
		{name: "malformed JSON", content: object + "\n" + `{"user":"Zo\u00eb, A",`, id: "Zoë, A", want: "text"},
		{name: "JSON list", content: `{"rows":[` + object + `]}`, want: "absent"},
		{name: "second JSON list", content: `{"rows":[` + object + `],"people":[{"id":"ada"}]}`, id: "ada", want: "text"},
		{name: "long line", content: strings.Repeat(`"a long value",`, dataplane.MaxLine/14) + `"17"`, want: "text"},
		{name: "account name", content: statement, student: fullID, want: "account"},
		{name: "unmapped site", content: statement, student: "actor.account.name", id: "east / 17", want: "column"},
		{name: "Parquet", content: parquetOf(17), want: "column"},
		{name: "other Parquet column", content: parquetOf(5), want: "absent"},
		{name: "Parquet without the column", content: parquetOf(17), student: "pupil", want: "text"},
		{name: "partition", content: archiveOfPairs(t, "pupil=17/a.parquet", parquetOf(5)), student: "pupil", want: "column"},
		{name: "sheet", content: mergedWorkbook(t, with, ""), want: "column"},
		{name: "other sheet column", content: mergedWorkbook(t, searchedLog, ""), want: "absent"},
		{name: "sheet title", content: mergedWorkbook(t, "Student 17\n"+searchedLog, ""), want: "text"},
		{name: "sheet without the column", content: beside("a.xlsx", mergedWorkbook(t, "id,name\n17,Ada", "")), want: "text"},
		{name: "hidden entry", content: beside(".old/log.csv.bak", with), want: "column"},
		{name: "class list", content: beside("class.csv", "user,name\n17,Ada\n"), want: "column"},
		{name: "other table", content: beside("class.csv", "id,name\n17,Ada\n"), want: "text"},
		{name: "part without a header", content: beside("log2.csv", "6,17,sets,1,100\n"), want: "absent"},
		{name: "notes", content: beside("README", "Exported in May.\n"), want: "absent"},
		{name: "file attributes", content: beside(".DS_Store", "\x00\x00\x00\x01Bud1"), want: "absent"},
		{name: "image", content: beside("scan.png", "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR"), want: "unreadable"},
		{name: "nested archive", content: beside("more.zip", archiveOfPairs(t, "log.csv", with)), want: "column"},
		{name: "file per student", content: beside("17.csv", searchedLog), student: "$file", want: "column"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			columns := tabletest.ColumnsOf(cmp.Or(tc.student, "user"), "item", "skill", "correct", "at")
			if tc.isWide {
				columns = tabletest.ColumnsOf("user", "$question", "$question", "$score", "$row")
			}
			q := table.StudentSearch{Columns: columns, MayBeWrong: tc.mayBeWrong}
			if got := locateID(t, q, tc.content, cmp.Or(tc.id, "17")); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}

// Any other error than an input error would block all erasures.
func FuzzSearch_ReturnsOnlyInputErrors(f *testing.F) {
	parquetFile := string(logtest.ParquetBytes(f, logtest.Answers(2)))
	for _, seed := range []string{searchedLog, `{"a":[{"user":"x"}]}`, archiveOfPairs(f, "log.csv", searchedLog), parquetFile} {
		for at := 0; at < len(seed); at += len(seed)/20 + 1 {
			f.Add(seed[:at])
			f.Add(seed[:at] + "\"" + seed[at+1:])
		}
	}
	f.Fuzz(func(t *testing.T, content string) {
		q := table.StudentSearch{Columns: tabletest.ColumnsOf("user", "item", "skill", "correct", "at"), MayBeWrong: true}
		locateID(t, q, content, "17")
	})
}
