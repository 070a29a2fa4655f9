package files

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

// extract makes a plan and reads it, appending the events to *to. more is false if nothing was new.
func extract(t testing.TB, l *Source, last json.RawMessage, to *[]dataplane.Event) (plan json.RawMessage, more bool) {
	t.Helper()
	plan, more, err := l.Plan(t.Context(), last)
	if err != nil {
		t.Fatal(err)
	}
	if more {
		if err := l.Read(t.Context(), plan, tabletest.Collect(to)); err != nil {
			t.Fatal(err)
		}
	}
	return plan, more
}

func TestRead_ParquetAndCSVGiveSameEvents(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(3000)
	for name, data := range map[string][]byte{"a.parquet": logtest.ParquetBytes(t, rows), "a.csv": logtest.CSVBytes(t, rows)} {
		dir, got := t.TempDir(), []dataplane.Event{}
		logtest.Put(t, dir, name, data)
		extract(t, openLake(t, dir, ""), nil, &got)
		if d := logtest.Diff(rows, got); d != "" {
			t.Error(name, d)
		}
	}
}

// deal splits rows into a random number of files with random formats.
func deal(t *rapid.T, tb testing.TB, rows []logtest.Answer) (names []string, files map[string][]byte) {
	files = map[string][]byte{}
	for k, left := 0, rows; len(left) > 0; k++ {
		n := rapid.IntRange(1, len(left)).Draw(t, "rows")
		name := fmt.Sprintf("day=%02d/part-%d", rapid.IntRange(1, 3).Draw(t, "day"), k)
		if rapid.Bool().Draw(t, "parquet") {
			name += ".parquet"
			files[name] = logtest.ParquetBytes(tb, left[:n])
		} else {
			name += ".csv"
			files[name] = logtest.CSVBytes(tb, left[:n])
		}
		names, left = append(names, name), left[n:]
	}
	return names, files
}

func TestRead_IncrementsEqualFullRead(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		rows := logtest.Answers(rapid.IntRange(1, 60).Draw(rt, "n"))
		names, files := deal(rt, t, rows)
		dir := t.TempDir()
		l := openLake(t, dir+"/.", "")
		var plan json.RawMessage
		var got, full []dataplane.Event
		for k, name := range rapid.Permutation(names).Draw(rt, "order") {
			logtest.Put(t, dir, name, files[name])
			if k == len(names)-1 || rapid.Bool().Draw(rt, "now") {
				plan, _ = extract(t, l, plan, &got)
			}
		}
		if again, more := extract(t, l, plan, &got); more || string(again) != string(plan) {
			rt.Fatalf("something is new where nothing is: %s", again)
		}
		extract(t, l, nil, &full)
		if d := gocmp.Diff(logtest.ByID(full), logtest.ByID(got)); d != "" {
			rt.Fatal(d)
		}
		if d := gocmp.Diff(logtest.ByID(logtest.Events(rows)), logtest.ByID(full)); d != "" {
			rt.Fatal(d)
		}
	})
}

func TestPlan_ListsNewFilesAndDigestsEarlierFiles(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	stamp := time.Date(2026, 11, 2, 3, 4, 5, 6000, time.UTC)
	file := func(name, data string) {
		logtest.Put(t, dir, name, []byte(data))
		if err := os.Chtimes(filepath.Join(dir, name), stamp, stamp); err != nil {
			t.Fatal(err)
		}
	}
	file("day=1/a.csv", "x")
	file("b.csv.gz", "12")
	file("_temporary/c.csv", "x")
	file("day=1/.a.csv.crc", "x")
	file("day=1/_SUCCESS", "")
	file("README.md", "x")
	l := openLake(t, "file://"+dir, "")
	first, more, err := l.Plan(t.Context(), nil)
	if err != nil || !more {
		t.Fatal(more, err)
	}
	const golden = `{"version":1,"new":[{"name":"b.csv.gz","size":2,"version":"1793588645000006000"},{"name":"day=1/a.csv","size":1,"version":"1793588645000006000"}],"skipped":[{"cause":"temporary output of an unfinished write","files":1,"example":"_temporary/c.csv"},{"ending":".md","files":1,"example":"README.md"}]}`
	if d := gocmp.Diff(golden, string(first)); d != "" {
		t.Error(d)
	}
	file("day=2/a.csv", "y")
	second, more, err := l.Plan(t.Context(), first)
	if err != nil || !more {
		t.Fatal(more, err)
	}
	const next = `{"version":1,"new":[{"name":"day=2/a.csv","size":1,"version":"1793588645000006000"}],"earlier":{"":{"b.csv.gz":"DlLI5sdcWdFl"},"day=1/":{"a.csv":"vcY76FHiv5Bm"}},"skipped":[{"cause":"temporary output of an unfinished write","files":1,"example":"_temporary/c.csv"},{"ending":".md","files":1,"example":"README.md"}]}`
	if d := gocmp.Diff(next, string(second)); d != "" {
		t.Error(d)
	}
}

func TestPattern_MatchesByPathSegment(t *testing.T) {
	t.Parallel()
	names := []string{"a.csv", "day=1/a.csv", "day=1/a.parquet", "day=1/x/b.parquet", "other/a.parquet", "x.txt"}
	for pattern, want := range map[string]string{
		"*":                 "a.csv x.txt",
		"day=*/*.parquet":   "day=1/a.parquet",
		"day=?/a.*":         "day=1/a.csv day=1/a.parquet",
		"**/*.parquet":      "day=1/a.parquet day=1/x/b.parquet other/a.parquet",
		"day=1/**":          "day=1/a.csv day=1/a.parquet day=1/x/b.parquet",
		"day=1/a.csv":       "day=1/a.csv",
		"day=[12]/x/b.par*": "day=1/x/b.parquet",
		"none/*":            "",
	} {
		p, err := parsePattern(pattern)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, n := range names {
			if p.match(n) {
				got = append(got, n)
				if !strings.HasPrefix(n, p.prefix()) {
					t.Errorf("%q: %s does not begin with %q", pattern, n, p.prefix())
				}
			}
		}
		if d := gocmp.Diff(want, strings.Join(got, " ")); d != "" {
			t.Errorf("%q: %s", pattern, d)
		}
	}
	for _, bad := range []string{"a[", "a//b", "/a", "a/"} {
		_, err := parsePattern(bad)
		logtest.MustFail(t, err, bad, "not a file name pattern")
	}
}

func TestPlan_OpensOnlyDirectoriesThatCanMatch(t *testing.T) {
	t.Parallel()
	dir, got := t.TempDir(), []dataplane.Event{}
	logtest.Put(t, dir, "day=1/a.csv", logtest.CSVBytes(t, logtest.Answers(2)))
	logtest.Put(t, dir, "day=1/_temporary/b.csv", nil)
	for _, broken := range []string{"other", "day=1/_temporary/c.csv", "day=1/.d.csv"} {
		if err := os.Symlink(filepath.Join(dir, "nowhere"), filepath.Join(dir, broken)); err != nil {
			t.Fatal(err)
		}
	}
	extract(t, openLake(t, dir, "day=*/*.csv"), nil, &got)
	if len(got) != 2 {
		t.Error(got)
	}
	_, _, err := openLake(t, dir, "").Plan(t.Context(), nil)
	logtest.MustFail(t, err, "other", "no such file")
}

func TestPlan_FollowsSymlinks(t *testing.T) {
	t.Parallel()
	dir, got := t.TempDir(), []dataplane.Event{}
	logtest.Put(t, dir, "real/day=1/a.csv", logtest.CSVBytes(t, logtest.Answers(3)))
	for from, to := range map[string]string{"root": "real", "real/day=2": "real/day=1", "real/c.csv": "real/day=1/a.csv"} {
		if err := os.Symlink(filepath.Join(dir, to), filepath.Join(dir, from)); err != nil {
			t.Fatal(err)
		}
	}
	extract(t, openLake(t, dir+"/root", ""), nil, &got)
	if len(got) != 9 {
		t.Errorf("%d events", len(got))
	}
}

// later advances a file's modification time, as a write does.
func later(t testing.TB, path string) {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	at := info.ModTime().Add(time.Second)
	if err := os.Chtimes(path, at, at); err != nil {
		t.Fatal(err)
	}
}

func TestPlan_DoesNotRereadRestoredFile(t *testing.T) {
	t.Parallel()
	dir, got := t.TempDir(), []dataplane.Event{}
	logtest.Put(t, dir, "a.csv", logtest.CSVBytes(t, logtest.Answers(2)))
	logtest.Put(t, dir, "b.csv", logtest.CSVBytes(t, logtest.Answers(3)))
	l := openLake(t, dir, "")
	plan, _ := extract(t, l, nil, &got)
	if err := os.Rename(dir+"/b.csv", dir+"/.b"); err != nil {
		t.Fatal(err)
	}
	if _, more := extract(t, l, plan, &got); more {
		t.Error("that a file is gone makes something new")
	}
	logtest.Put(t, dir, "c.csv", logtest.CSVBytes(t, logtest.Answers(4)))
	plan, _ = extract(t, l, plan, &got)
	if err := os.Rename(dir+"/.b", dir+"/b.csv"); err != nil {
		t.Fatal(err)
	}
	if _, more := extract(t, l, plan, &got); more || len(got) != 2+3+4 {
		t.Errorf("%d events, more %v", len(got), more)
	}
	later(t, dir+"/b.csv")
	_, _, err := l.Plan(t.Context(), plan)
	logtest.MustFail(t, err, "b.csv", "has changed since; extract it in full again")
}

func TestRead_FailsIfPlannedFileChanged(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"csv", "parquet"} {
		encode := map[string]func(testing.TB, []logtest.Answer) []byte{
			"csv": logtest.CSVBytes, "parquet": func(t testing.TB, rows []logtest.Answer) []byte { return logtest.ParquetBytes(t, rows) },
		}[format]
		dir := t.TempDir()
		path := dir + "/b." + format
		logtest.Put(t, dir, "a."+format, encode(t, logtest.Answers(5)))
		logtest.Put(t, dir, "b."+format, encode(t, logtest.Answers(7)))
		l := openLake(t, dir, "")
		plan, _, err := l.Plan(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		logtest.Put(t, dir, "c."+format, encode(t, logtest.Answers(2))) // added after planning, so it is not read
		for range 2 {
			var got []dataplane.Event
			if err := l.Read(t.Context(), plan, tabletest.Collect(&got)); err != nil || len(got) != 12 {
				t.Errorf("%d events, %v", len(got), err)
			}
		}
		later(t, path)
		logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(new([]dataplane.Event))), "b."+format, "has changed since this extraction was planned")
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(new([]dataplane.Event))), "b."+format, "was deleted after this extraction was planned")
	}
}

// With Reader.Again, a plan's files are read in their current state, and each event comes with its location. A file
// that was added later is not read, and a deleted file is an error.
func TestRead_RereadAcceptsChangedFiles(t *testing.T) {
	t.Parallel()
	for ending, bytesOf := range map[string]func(testing.TB, []logtest.Answer) []byte{
		"csv": logtest.CSVBytes, "parquet": func(t testing.TB, rows []logtest.Answer) []byte { return logtest.ParquetBytes(t, rows) },
	} {
		dir, rows := t.TempDir(), logtest.Answers(20)
		logtest.Put(t, dir, "a."+ending, bytesOf(t, rows[:10]))
		logtest.Put(t, dir, "b."+ending, bytesOf(t, rows[10:]))
		l := openLake(t, dir, "")
		plan, _, err := l.Plan(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		rows[13].Correct = !rows[13].Correct
		logtest.Put(t, dir, "b."+ending, bytesOf(t, rows[10:]))
		later(t, dir+"/b."+ending)
		logtest.Put(t, dir, "c."+ending, bytesOf(t, rows))
		var got []dataplane.Event
		logtest.MustFail(t, l.Read(t.Context(), plan, tabletest.Collect(&got)), "b."+ending, "has changed since this extraction was planned")
		got = nil
		r := tabletest.Collect(&[]dataplane.Event{})
		places := map[string]string{}
		r.Again, r.Placed = true, func(e *dataplane.Event, at func() string) error {
			got = append(got, *e)
			places[e.ID] = at()
			return nil
		}
		if err := l.Read(t.Context(), plan, r); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(logtest.ByID(logtest.Events(rows)), logtest.ByID(got)) {
			t.Errorf("%s: read are %v", ending, got)
		}
		row := map[string]string{"csv": "b.csv, row 5", "parquet": "b.parquet, row 4"}[ending] // a CSV's header is row 1
		if places["14"] != row {
			t.Errorf("the event that was altered stands at %q, want %q", places["14"], row)
		}
		if err := os.Remove(dir + "/b." + ending); err != nil {
			t.Fatal(err)
		}
		logtest.MustFail(t, l.Read(t.Context(), plan, r), "b."+ending, "was deleted after this extraction was planned")
	}
}

func TestRead_RejectsFileModifiedDuringRead(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(30_000)
	for name, data := range map[string][]byte{"a.csv": logtest.CSVBytes(t, rows), "a.parquet": logtest.ParquetBytes(t, rows)} {
		dir := t.TempDir()
		logtest.Put(t, dir, name, data)
		l := openLake(t, dir, "")
		plan, _, err := l.Plan(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		r, n := tabletest.Collect(new([]dataplane.Event)), 0
		r.Emit = func(dataplane.Event) error {
			if n++; n == 1 {
				logtest.Put(t, dir, name, data[:len(data)/3])
				later(t, filepath.Join(dir, name))
			}
			return nil
		}
		logtest.MustFail(t, l.Read(t.Context(), plan, r), name, "has changed since")
	}
}

func TestRead_RejectedRowsNameFileAndRow(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(20_000)
	rows[3].Skill, rows[16_999].User = "", -1
	dir := t.TempDir()
	logtest.Put(t, dir, "day=2026-11-01/a.parquet", logtest.ParquetBytes(t, rows))
	l := openLake(t, dir, "")
	plan, _, err := l.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	r := tabletest.Collect(new([]dataplane.Event))
	c := logtest.Columns()
	c.Correct.Right, c.Correct.Wrong = "true", "no" // "false" matches neither word, so every wrong answer is rejected
	r.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
	var got []lake.Reject
	r.Reject = func(j lake.Reject) error { got = append(got, j); return nil }
	if err := l.Read(t.Context(), plan, r); err != nil {
		t.Fatal(err)
	}
	last := got[len(got)-1]
	if last.At != "day=2026-11-01/a.parquet, row 19999" || last.Column != "correct" || r.Stats.Rows != 20_000 ||
		r.Stats.Kept+r.Stats.Rejected+r.Stats.Dropped[0].Rows != r.Stats.Rows {
		t.Errorf("%+v of %+v", last, r.Stats)
	}
	r.Reject = nil
	logtest.MustFail(t, l.Read(t.Context(), plan, r), "day=2026-11-01/a.parquet, row 1,", `column "correct"`)
}

func TestRead_AcceptsAnySchemaWithRequiredColumns(t *testing.T) {
	t.Parallel()
	dir, got := t.TempDir(), []dataplane.Event{}
	logtest.Put(t, dir, "a.parquet", logtest.ParquetBytes(t, logtest.Answers(5)))
	logtest.Put(t, dir, "b.csv", []byte("ms,at,correct,skill,item,user,id,more\n1,2026-11-01,1,k,i,9,77,x\n"))
	logtest.Put(t, dir, "c.csv", []byte("ms,at,correct,skill,item,user,id\n"))
	logtest.Put(t, dir, "d.parquet", logtest.ParquetBytes(t, nil))
	plan, _ := extract(t, openLake(t, dir, ""), nil, &got)
	if len(got) != 6 {
		t.Errorf("%d events", len(got))
	}
	logtest.Put(t, dir, "e.parquet", logtest.RecordBytes(t, logtest.TypedRecord(t)))
	l := openLake(t, dir, "")
	plan, _, err := l.Plan(t.Context(), plan)
	if err != nil {
		t.Fatal(err)
	}
	r := tabletest.Collect(&got)
	c := logtest.Columns()
	c.Skill = "int31"
	r.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
	logtest.MustFail(t, l.Read(t.Context(), plan, r), "e.parquet", `"user"`, "columns.student", "The file has ")
	r.Mapper = table.NewMapper(settings.Columns{Skill: "int31"}, mask.New(nil), table.Bounds{})
	logtest.MustFail(t, l.Read(t.Context(), plan, r), "e.parquet", `"int31"`, "columns.skill", "did you mean \"int")
}

func TestLake_ReportsInvalidInputInOneLine(t *testing.T) {
	dir := t.TempDir()
	logtest.Put(t, dir, "x.txt", nil)
	for url, parts := range map[string][]string{
		dir + "/none":               {"none", "no such"},
		dir + "/x.txt":              {"x.txt", "not a directory"},
		"file://" + dir + "/none":   {"none", "no such"},
		"file://host" + dir:         {"three slashes"},
		"ftp://host/x":              {"ftp://host/x", "s3://"},
		"s3://user:secret@bucket/x": {"s3://bucket/x", "must not contain credentials"},
		"s3://bucket/x?regoin=e":    {"s3://bucket/x", "regoin"},
		"s3://b\x01ucket":           {"cannot be parsed"},
		"gs://bucket/x":             {"gs://bucket/x", "no Google credentials"},
		"s3://b/x?accelerate=often": {"s3://b/x", "accelerate must be true or false"},
	} {
		t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", dir+"/none.json")
		_, err := Open(t.Context(), settings.Lake{URL: url})
		logtest.MustFail(t, err, parts...)
		if err != nil && strings.Contains(err.Error(), "secret") {
			t.Error(err)
		}
	}
	for pattern, parts := range map[string][]string{
		"":      {dir, "contains no files to read"},
		"*.txt": {"contains no file that matches *.txt"},
		"day=*": {"day=*"},
	} {
		_, _, err := openLake(t, dir, pattern).Plan(t.Context(), nil)
		logtest.MustFail(t, err, parts...)
	}
	for _, plan := range []string{"", "x", `{"version":2}`, `{"version":1,"x":1}`} {
		_, _, err := openLake(t, dir, "").Plan(t.Context(), json.RawMessage(plan))
		logtest.MustFail(t, err, "plan")
		logtest.MustFail(t, openLake(t, dir, "").Read(t.Context(), json.RawMessage(plan), nil), "plan")
	}
	logtest.Put(t, dir, "a\xff.csv", []byte("x"))
	_, _, err := openLake(t, dir, "*.csv").Plan(t.Context(), nil)
	logtest.MustFail(t, err, `a\xff.csv`, "not UTF-8")
}

func TestRead_StopsWhenEmitFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for k := range 5 {
		logtest.Put(t, dir, fmt.Sprintf("%d.parquet", k), logtest.ParquetBytes(t, logtest.Answers(9000)))
	}
	l := openLake(t, dir, "")
	plan, _, err := l.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	stop := errors.New("stop")
	r, n := tabletest.Collect(nil), 0
	r.Emit = func(dataplane.Event) error {
		if n++; n == 10_000 {
			return stop
		}
		return nil
	}
	if err := l.Read(t.Context(), plan, r); !errors.Is(err, stop) || n != 10_000 {
		t.Error(n, err)
	}
}

// A plan needs only a few bytes for each earlier object, even after years of daily files.
func TestPlan_StaysSmallAfterYearsOfFiles(t *testing.T) {
	t.Parallel()
	p := lakePlan{Version: lakePlanVersion}
	for k := range 3 * 365 {
		p.New = append(p.New, object{fmt.Sprintf("day=%06d/part-00000.parquet", k), 1 << 20, "d41d8cd98f00b204e9800998ecf8427e"})
	}
	next := lakePlan{Version: lakePlanVersion, Earlier: p.known()}
	plan, err := next.encode()
	if each := len(plan) / len(p.New); err != nil || each > 60 {
		t.Errorf("%d bytes an object: %v", each, err)
	}
	back, err := parseLakePlan(plan)
	if d := cmp.Compare(len(back.known()), len(p.New)); err != nil || d != 0 {
		t.Error(err, d)
	}
}
