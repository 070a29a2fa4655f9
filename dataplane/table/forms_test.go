package table_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding/unicode"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
	"cohort/dataplane/table/tabletest"
)

// plainLog is a log in the simplest format. Every entry of savedForms must give the same events.
const plainLog = `user,item,skill,right,at,seconds
1,10,Brüche,1,2024-12-31 13:05:00,12.5
1,11,7,0,2024-12-31 13:06:00,8
Zoë,10,7,1,2025-01-02 09:00:00,1234.5
`

func formColumns() settings.Columns {
	c := tabletest.Columns()
	c.ID, c.Elapsed, c.ElapsedUnit = "", "seconds", "s"
	return c
}

// savedForms returns variants of plainLog, as people, spreadsheets, databases and data frame libraries would save it.
func savedForms(t *testing.T) map[string]string {
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(plainLog) }
	semicolons := with(",", ";", ".5", ",5")
	rows := strings.Split(strings.TrimSpace(plainLog), "\n")
	return map[string]string{
		"plain":              plainLog,
		"byte-order mark":    "\uFEFF" + plainLog,
		"Windows lines":      with("\n", "\r\n"),
		"old Mac lines":      with("\n", "\r"),
		"no last line end":   strings.TrimSpace(plainLog),
		"all quoted":         `"` + strings.NewReplacer(",", `","`, "\n", "\"\n\"").Replace(strings.TrimSpace(plainLog)) + `"`,
		"tabs":               with(",", "\t"),
		"bars":               with(",", "|"),
		"German Excel":       semicolons,
		"thousands":          strings.Replace(semicolons, "1234,5", "1.234,5", 1),
		"separator named":    "sep=;\r\n" + semicolons,
		"title":              "Log of the school\n\n" + plainLog,
		"title and commas":   "Log of the school,,,,,\n,,,,,\n" + plainLog,
		"empty rows":         plainLog + ",,,,,\n\n   \n,,,,,\n",
		"empty last columns": with("\n", ",,\n"),
		"header in capitals": strings.ToUpper(rows[0]) + "\n" + strings.Join(rows[1:], "\n"),
		"header with spaces": with("user,item", " User , item "),
		"UTF-16":             encoded(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder(), with(",", "\t")),
		"gzip":               packed(t, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }),
		"zstd":               packed(t, func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) }),
		"xz":                 packed(t, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }),
		"zip":                zipped(t),
		"JSON lines":         jsonLog(rows, "\n"),
		"JSON list":          "[" + strings.TrimSuffix(jsonLog(rows, ",\n"), ",\n") + "]",

		"words":             with(",1,2", ",TRUE,2", ",0,2", ",FALSE,2"),
		"German words":      with(",1,2", ",Richtig,2", ",0,2", ",falsch,2"),
		"data frame":        with(",1,2", ",1.0,2", ",0,2", ",0.0,2", "1,1", "1.0,1"),
		"ISO with zone":     with(" 13:05:00", "T13:05:00Z", " 13:06:00", "T14:06:00+01:00", " 09:00:00", "T09:00:00.000000000+00:00"),
		"PostgreSQL":        with("13:05:00", "13:05:00+00", "13:06:00", "15:06:00+02", "09:00:00", "09:00:00+00"),
		"without seconds":   with(":05:00", ":05", ":06:00", ":06", ":00:00", ":00"),
		"German dates":      with("2024-12-31", "31.12.2024", "2025-01-02", "02.01.2025"),
		"British dates":     with("2024-12-31", "31/12/2024", "2025-01-02", "02/01/2025"),
		"American dates":    with("2024-12-31 13:05:00", "12/31/2024 1:05 PM", "2024-12-31 13:06:00", "12/31/2024 1:06:00 pm", "2025-01-02 09:00:00", "1/2/2025 9:00 AM"),
		"two digits a year": with("2024-12-31", "12/31/24", "2025-01-02", "1/2/25"),
		"named months":      with("2024-12-31", "31 Dec 2024", "2025-01-02", "January 2 2025"),
		"Unix time":         with("2024-12-31 13:05:00", "1735650300", "2024-12-31 13:06:00", "1735650360.0", "2025-01-02 09:00:00", "1.7358084e9"),
		"in ms":             with("2024-12-31 13:05:00", "1735650300000", "2024-12-31 13:06:00", "1735650360000", "2025-01-02 09:00:00", "1735808400000"),
		"in ns":             with("2024-12-31 13:05:00", "1735650300000000000", "2024-12-31 13:06:00", "1735650360000000000", "2025-01-02 09:00:00", "1735808400000000000"),
		"days of a sheet":   with("2024-12-31 13:05:00", "45657.5451388889", "2024-12-31 13:06:00", "45657.5458333333", "2025-01-02 09:00:00", "45659.375"),
	}
}

func encoded(t *testing.T, e interface{ String(string) (string, error) }, text string) string {
	t.Helper()
	out, err := e.String(text)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func packed(t *testing.T, open func(io.Writer) (io.WriteCloser, error)) string {
	t.Helper()
	var out bytes.Buffer
	w, err := open(&out)
	if err == nil {
		_, err = io.WriteString(w, plainLog)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func zipped(t *testing.T) string {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	file, err := w.Create("folder/log.csv")
	if err == nil {
		_, err = io.WriteString(file, plainLog)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// jsonLog returns the log as JSON objects.
func jsonLog(rows []string, end string) string {
	names, out := strings.Split(rows[0], ","), ""
	for _, row := range rows[1:] {
		for k, text := range strings.Split(row, ",") {
			out += map[bool]string{true: "{", false: ","}[k == 0] + `"` + names[k] + `":"` + text + `"`
		}
		out += "}" + end
	}
	return out
}

func TestScanFile_GivesSameEventsForAllEncodingsAndNotations(t *testing.T) {
	t.Parallel()
	want, _, err := tabletest.ReadText(t, plainLog, formColumns())
	if err != nil || len(want) != 3 || want[2].Elapsed != 1_234_500 {
		t.Fatalf("%+v, %v", want, err)
	}
	for name, text := range savedForms(t) {
		t.Run(name, func(t *testing.T) {
			got, _, err := tabletest.ReadText(t, text, formColumns())
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("%.300q: %s", text, d)
			}
		})
	}
}

// Ambiguous values are never guessed. They cause an error that says how to resolve the ambiguity.
func TestScanFile_RejectsAmbiguousValues(t *testing.T) {
	t.Parallel()
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(plainLog) }
	days := with("2024-12-31", "03/04/2024", "2025-01-02", "05/06/2024")
	for name, c := range map[string]struct {
		text, want string
		set        func(*settings.Columns)
	}{
		"day or month":    {days, "time_format", func(c *settings.Columns) { c.TimeFormat = "mdy" }},
		"both":            {with("2024-12-31", "13/04/2024", "2025-01-02", "04/13/2024", "13:06", "13:06") + "1,1,1,1,02/03/2024,1\n", "some dates have the day first", nil},
		"name of a zone":  {with("13:05:00", "13:05:00 IST"), "time_zone", nil},
		"long ids":        {with("1,10", "1.23457E+15,10"), "rounded", nil},
		"shortened time":  {with("2024-12-31 13:05:00", "1.73565E+12"), "rounded", nil},
		"number in dates": {with("2025-01-02 09:00:00", "35"), "the other values in the column are dates", nil},
		"thousand":        {with("12.5", `"1,234"`, ".5", ""), "comma", nil},
	} {
		_, _, err := tabletest.ReadText(t, c.text, formColumns())
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
		if c.set == nil {
			continue
		}
		columns := formColumns()
		c.set(&columns)
		if got, _, err := tabletest.ReadText(t, c.text, columns); err != nil || got[0].Time != 1709557500_000_000 {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestScanFile_AppliesOptionalColumnSettings(t *testing.T) {
	t.Parallel()
	events := func(text string, change func(*table.Reader, *settings.Columns)) (all []dataplane.Event, stats table.Stats) {
		c, to := tabletest.Columns(), &table.Reader{Emit: func(e dataplane.Event) error { all = append(all, e); return nil }}
		probe := &table.Reader{Mapper: table.NewMapper(c, mask.New(nil), table.Bounds{})}
		change(probe, &c)
		to.Mapper = table.NewMapper(c, mask.New(nil), table.Bounds{})
		to.Lookup, to.Sequences = probe.Lookup, probe.Sequences
		if err := table.ScanFile(t.Context(), tabletest.File("log.csv", strings.NewReader(text)), to); err != nil {
			t.Fatal(err)
		}
		return all, to.Stats
	}
	shown := func(all []dataplane.Event) string {
		text := ""
		for _, e := range all {
			text += e.Item + ":" + e.Skill + map[bool]string{true: "+ ", false: "- "}[e.Correct]
		}
		return strings.TrimSpace(text)
	}
	lookup := func(c *settings.Columns) *table.Lookup {
		c.Skill, c.Correct.Equals = "tags", "solution"
		s := settings.Lookup{On: "question", Take: []string{"tags", "solution"}}
		l, err := table.ReadLookup(t.Context(), tabletest.File("q.csv", strings.NewReader("question,tags,solution\ni,5;6,b\n")), s, *c)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	for name, c := range map[string]struct {
		text, want string
		change     func(*table.Reader, *settings.Columns)
	}{
		"skills":         {tabletest.Header + "1,u,i,12;45,1,1\n", "i:12+ i:45+", func(_ *table.Reader, c *settings.Columns) { c.SkillSeparator = ";" }},
		"a Python list":  {tabletest.Header + "1,u,i,\"['a', 'b']\",1,1\n", "i:a+ i:b+", func(_ *table.Reader, c *settings.Columns) { c.SkillSeparator = "," }},
		"threshold":      {tabletest.Header + "1,u,i,k,0.5,1\n2,u,i,k,0.4,2\n", "i:k+ i:k-", func(_ *table.Reader, c *settings.Columns) { c.Correct.Threshold = 0.5 }},
		"points":         {tabletest.Header + "1,u,i,k,100,1\n2,u,i,k,49,2\n", "i:k+ i:k-", func(_ *table.Reader, c *settings.Columns) { c.Correct.Threshold = 50 }},
		"per cent":       {tabletest.Header + "1,u,i,k,50 %,1\n2,u,i,k,0 %,2\n", "i:k+ i:k-", func(_ *table.Reader, c *settings.Columns) { c.Correct.Threshold = 0.5 }},
		"partial credit": {tabletest.Header + "1,u,i,k,0.5,1\n2,u,i,k,1,2\n", "i:k+", func(*table.Reader, *settings.Columns) {}},
		"positions": {"0,u,i,k,0,9\n1,u,i,k,1,1\n2,u,i,k,0,2\n", "i:k- i:k+ i:k-", func(_ *table.Reader, c *settings.Columns) {
			*c = settings.Columns{ID: "1", Student: "2", Item: "3", Skill: "4", Correct: settings.Correct{Column: "5"}, Time: "6"}
		}},
		"date and time": {"user,item,skill,right,day,clock,id\nu,i,k,1,31.12.2024,13:05,1\n", "i:k+", func(_ *table.Reader, c *settings.Columns) { c.Time = "day + clock" }},
		"joined":        {tabletest.Header + "1,u,i,k,1,1\n", "i / k:k+", func(_ *table.Reader, c *settings.Columns) { c.Item = "item + skill" }},
		"look-up": {tabletest.Header + "1,u,i,,B,1\n2,u,i,,c,2\n3,u,j,,c,2\n", "i:5+ i:6+ i:5- i:6-", func(r *table.Reader, c *settings.Columns) {
			r.Lookup, c.SkillSeparator = lookup(c), ";"
		}},
		"sequences": {tabletest.Header + "7,u,\"i,j,-1\",\"1_2,3,-1\",\"1,0,-1\",\"5,6,-1\"\n", "i:1+ i:2+ j:3-", func(r *table.Reader, c *settings.Columns) {
			r.Sequences, c.SkillSeparator, c.ID = true, "_", ""
		}},
		"file and row": {tabletest.Header + "1,u,i,k,1,\n2,u,i,k,0,\n", "i:k+ i:k-", func(_ *table.Reader, c *settings.Columns) { c.Student, c.Time = "$file", "$row" }},
	} {
		got, stats := events(c.text, c.change)
		if shown(got) != c.want {
			t.Errorf("%s: %s, want %s; %+v", name, shown(got), c.want, stats)
		}
	}
}
