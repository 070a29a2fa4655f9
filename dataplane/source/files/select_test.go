package files

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/objectstore/objectstoretest"
	"cohort/dataplane/table"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/tabletest"
)

const logHeader = "user,item,skill,correct,at\n"

// rowOf returns a CSV row with the given item, and logOf returns the same row with a header. Tests use the item to tell
// which file was read.
func rowOf(item string) string { return "u," + item + ",k,correct,2026-03-16 09:00:00\n" }
func logOf(item string) string { return logHeader + rowOf(item) }

// outcome is the result of a read.
type outcome struct {
	Items   string
	Skipped map[listing.Cause]int64
}

func newMapper() *table.Mapper {
	return table.NewMapper(settings.Columns{Student: "user", Item: "item", Skill: "skill", Correct: settings.Correct{Column: "correct"}, Time: "at"}, mask.New(nil), table.Bounds{})
}

func observe(t *testing.T, read func(*table.Reader) error) (o outcome) {
	t.Helper()
	var items []string
	r := &table.Reader{Mapper: newMapper(), Emit: func(e dataplane.Event) error { items = append(items, strings.Clone(e.Item)); return nil }}
	if err := read(r); err != nil {
		t.Fatal(err)
	}
	o.Items = strings.Join(items, " ")
	for _, s := range r.Stats.Skipped {
		if o.Skipped == nil {
			o.Skipped = map[listing.Cause]int64{}
		}
		if s.Cause != "" && o.Skipped[listing.Cause(s.Cause)] > 0 {
			t.Errorf("cause %q is listed twice, want once", s.Cause)
		}
		o.Skipped[listing.Cause(s.Cause)] += s.Files
	}
	return o
}

// readIncrement reads the files that are new since *plan, and updates *plan.
func readIncrement(t *testing.T, url, pattern string, plan *json.RawMessage) outcome {
	t.Helper()
	return observe(t, func(r *table.Reader) (err error) {
		l, more := openLake(t, url, pattern), false
		l.Mapper = r.Mapper
		if *plan, more, err = l.Plan(t.Context(), *plan); err != nil || !more {
			return err
		}
		return l.Read(t.Context(), *plan, r)
	})
}

func putAll(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		logtest.Put(t, dir, name, []byte(text))
	}
}

func zipOf(t *testing.T, root string, files map[string]string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f, err := w.Create(root + name)
		if err == nil {
			_, err = f.Write([]byte(files[name]))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestSelect_ChoosesSameFilesInDirectoryBucketAndArchive(t *testing.T) {
	t.Parallel()
	type counts = map[listing.Cause]int64
	bad := logOf("bad")
	for name, c := range map[string]struct {
		files map[string]string
		want  outcome
	}{
		"unfinished": {map[string]string{
			"part-0.csv": logOf("a"), "_day=1/part-0.csv": logOf("b"), "_SUCCESS": "", ".part-0.csv.crc": "x", ".git/a.csv": bad, "_old/a.csv": bad,
			"_temporary/0/part-1.csv": bad, ".spark-staging-1/part-1.csv": bad, "d=1/.hive-staging_hive_1/-ext-10000/000000_0": bad,
			"b.csv._COPYING_": bad, ".part-1.inprogress.7": bad, "c.csv.tmp": bad,
		}, outcome{"b a", counts{listing.Unfinished: 6, listing.Hidden: 1}}},
		"databricks": {map[string]string{
			"d=1/_started_1": "", "d=1/part-0-tid-1-x.csv": bad, "d=1/_committed_1": "",
			"d=1/part-0-tid-2-x.csv": bad, "d=1/_committed_3": `{"added":["part-0-tid-3-x.csv"],"removed":["part-0-tid-2-x.csv"]}`,
			"d=1/part-0-tid-3-x.csv": logOf("a"), "d=1/part-0-tid-3-y.csv": bad,
			"d=2/part-0-tid-4-x.csv": logOf("b"), "d=2/_committed_vacuum5": `{"added":[],"removed":["_started_4"]}`,
		}, outcome{"a b", counts{listing.Uncommitted: 2, listing.Removed: 1}}},
		"streaming sink": {map[string]string{
			"_spark_metadata/9.compact": "v1\n" + `{"path":"s3a://x/d=1/part-a.csv","action":"add"}`,
			"_spark_metadata/10":        "v1\n" + `{"path":"s3a://x/d=1/part-b.csv","action":"add"}`, "_spark_metadata/11": "v1",
			"d=1/part-a.csv": logOf("a"), "d=1/part-b.csv": logOf("b"), "d=1/part-c.csv": bad,
		}, outcome{"a b", counts{listing.Uncommitted: 1}}},
		"formats and strays": {map[string]string{
			"a.parquet": logOf("a"), "b": strings.ReplaceAll(logOf("b"), ",", "\t"), "c.json": `{"user":"u","item":"c","skill":"k","correct":1,"at":5}`,
			"d.zip": string(zipOf(t, "", map[string]string{"d.csv": logOf("d")})), "licensed.csv": logOf("e"), "blank.csv": "\n",
			"README.md": "x", "a.csv.bak": bad, "manifest.json": "{\n \"files\": 2\n}", "students.csv": "user,name\nu,U\n", "x.avro": "Obj\x01\x00\x00",
		}, outcome{"a b c d e", counts{listing.Ending: 2, listing.NoColumns: 2, listing.NoFormat: 1}}},
		"parts without a header": {map[string]string{
			"log-2.csv": rowOf("a") + rowOf("b"), "log.csv": logOf("c"), "m1": "item,user,skill,correct,at\n", "m2": "d,u,k,1,7\n",
			"n.csv": "1,2,3\n",
		}, outcome{"a b c d", counts{listing.NoHeader: 1}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, bucket := t.TempDir(), objectstoretest.StartS3(t)
			putAll(t, dir, c.files)
			for name, text := range c.files {
				bucket.Put("logs/"+name, []byte(text))
			}
			for way, got := range map[string]outcome{
				"lake":   readIncrement(t, dir, "", new(json.RawMessage)),
				"bucket": readIncrement(t, bucket.URL("logs"), "", new(json.RawMessage)),
				"archive": observe(t, func(r *table.Reader) error {
					return table.ScanFile(t.Context(), tabletest.FileOf(zipOf(t, "_export/", c.files)), r)
				}),
				"local": observe(t, func(r *table.Reader) error {
					d, err := SelectLocal(t.Context(), dir)
					if err != nil {
						return err
					}
					return table.ScanFile(t.Context(), d.File("export"), r)
				}),
			} {
				if d := gocmp.Diff(c.want, got); d != "" {
					t.Errorf("%s (-want +got):\n%s", way, d)
				}
			}
		})
	}
}

func TestSelect_FindsRecordsOutsideThePattern(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	putAll(t, dir, map[string]string{
		"sink/_spark_metadata/0": "v1\n" + `{"path":"file:///x/d=1/part-a.csv"}`, "sink/d=1/part-a.csv": logOf("a"), "sink/d=1/part-b.csv": logOf("bad"),
		"dbx/_started_1": "", "dbx/part-0-tid-1-x.csv": logOf("bad"), "dbx/part-0-tid-2-x.csv": logOf("a"),
	})
	for _, c := range [][2]string{{"/sink/d=1", ""}, {"/sink", "d=1/*"}, {"", "sink/d=*/*"}, {"/dbx", "part-*"}} {
		if got := readIncrement(t, dir+c[0], c[1], new(json.RawMessage)); got.Items != "a" {
			t.Errorf("%q: got items %q, want a", c, got.Items)
		}
	}
}

func TestPlan_FollowsCommitsAcrossIncrements(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var plan json.RawMessage
	for _, step := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"part-0.csv": logOf("a"), "_started_1": "", "part-1-tid-1-x.csv": logOf("b"), "manifest.json": `{"n":1}`}, "a"},
		{map[string]string{"_committed_1": `{"added":["part-1-tid-1-x.csv"]}`, "manifest.json": `{"n":22}`}, "b"},
		{map[string]string{"part-2": rowOf("c")}, "c"},
	} {
		putAll(t, dir, step.files)
		if got := readIncrement(t, dir, "", &plan); got.Items != step.want {
			t.Fatalf("got items %q, want %q", got.Items, step.want)
		}
	}
	putAll(t, dir, map[string]string{"_committed_2": `{"added":["part-1-tid-2-x.csv"],"removed":["part-1-tid-1-x.csv"]}`, "part-1-tid-2-x.csv": logOf("b")})
	_, _, err := openLake(t, dir, "").Plan(t.Context(), plan)
	logtest.MustFail(t, err, "part-1-tid-1-x.csv", "fresh=true, which discards the stored answers")

	putAll(t, dir, map[string]string{"_committed_2": `{"added":[`})
	_, _, err = openLake(t, dir, "").Plan(t.Context(), nil)
	logtest.MustFail(t, err, "_committed_2", "corrupt")
}

func TestSelect_RejectsTablesInImports(t *testing.T) {
	t.Parallel()
	for record, format := range map[string]string{"_delta_log/0.json": "Delta Lake", ".hoodie/hoodie.properties": "Hudi", "metadata/00001-a.metadata.json": "Iceberg"} {
		dir, files := t.TempDir(), map[string]string{record: "{}", "d=1/a.csv": logOf("a")}
		putAll(t, dir, files)
		for _, below := range []string{"", "/d=1"} {
			_, err := SelectLocal(t.Context(), dir+below)
			logtest.MustFail(t, err, format)
		}
		logtest.MustFail(t, table.ScanFile(t.Context(), tabletest.FileOf(zipOf(t, "t/", files)), &table.Reader{Mapper: newMapper()}), format)
	}
}

func TestRead_RecognisesParquetWithoutExtension(t *testing.T) {
	t.Parallel()
	dir, rows, got := t.TempDir(), logtest.Answers(6), []dataplane.Event{}
	logtest.Put(t, dir, "000000_0", logtest.ParquetBytes(t, rows[:3]))
	logtest.Put(t, dir, "000001_0.csv", logtest.ParquetBytes(t, rows[3:]))
	extract(t, openLake(t, dir, "0*"), nil, &got)
	if d := logtest.Diff(rows, got); d != "" {
		t.Error(d)
	}
}
