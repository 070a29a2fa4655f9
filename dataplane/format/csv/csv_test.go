package csv_test

import (
	"bytes"
	stdcsv "encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"cohort/dataplane/format/csv"
)

const maxRowBytes = 1 << 12

// readAll returns all rows. An invalid row is returned as its error message.
func readAll(t testing.TB, in io.Reader, d csv.Dialect) (all [][]string) {
	t.Helper()
	r := csv.NewReader(in, d, maxRowBytes)
	for {
		fields, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all
		}
		row := []string{}
		for _, f := range fields {
			row = append(row, string(f))
		}
		if err != nil {
			row = []string{err.Error()}
		}
		if all = append(all, row); errors.Is(err, csv.ErrNUL) {
			return all
		}
	}
}

func TestReader_ParsesEveryDialect(t *testing.T) {
	t.Parallel()
	quote := []string{csv.ErrQuote.Error()}
	for name, c := range map[string]struct {
		separator byte
		text      string
		want      [][]string
	}{
		"standard":         {',', "a,\"b, c\",\"d\"\"e\"\r\n\r\nf,,\"\"", [][]string{{"a", "b, c", `d"e`}, {"f", "", ""}}},
		"line breaks":      {',', "\"a\nb\",c\n", [][]string{{"a\nb", "c"}}},
		"spark":            {',', `a,"say \"hi\", then \\",b` + "\n" + `c,"\"x\"",d`, [][]string{{"a", `say "hi", then \`, "b"}, {"c", `"x"`, "d"}}},
		"folder name":      {',', `"C:\",b`, [][]string{{`C:\`, "b"}}},
		"quote in a field": {',', `5" pipe,b`, [][]string{{`5" pipe`, "b"}}},
		"quote after text": {',', "\"a\"b,c\nd,e\n", [][]string{quote, {"d", "e"}}},
		"open quote":       {',', "\"a,b\nc,d\n", [][]string{quote, {"c", "d"}}},
		"database export":  {'\t', "\"Hi\" she said\tb\n\"c\td\n", [][]string{{`"Hi" she said`, "b"}, {`"c`, "d"}}},
		"screen in inches": {'\t', "\"a\"\t\"b\"\n\"15\" screen\"\t\"x\"\n\"c\"\t\"d\"\n", [][]string{{"a", "b"}, {`15" screen`, "x"}, {"c", "d"}}},
		"lone quotes":      {'\t', "a\tb\n\"c\td\ne\tf\"\n\"g\"\t\"h\ni\"\n", [][]string{{"a", "b"}, {`"c`, "d"}, {"e", `f"`}, {"g", "h\ni"}}},
		"odd backslash":    {',', `"a \" b",c` + "\n" + `"d ""e""",f` + "\n" + `"C:\",g`, [][]string{{`a " b`, "c"}, {`d "e"`, "f"}, {`C:\`, "g"}}},
		"long lines":       {',', "a,b\n\"" + strings.Repeat("QUJD\n", maxRowBytes) + "\",\"x\ny\"\n\"c\",d", [][]string{{"a", "b"}, {csv.ErrLong.Error()}, {"c", "d"}}},
		"long and tabs":    {'\t', "\"a\"\t\"b\"\n\"" + strings.Repeat("x", 2*maxRowBytes) + "\"\t\"c\"\n\"d\"\t\"e\"", [][]string{{"a", "b"}, {csv.ErrLong.Error()}, {"d", "e"}}},
		"never closed":     {',', "a,b\n\"c,d\n" + strings.Repeat("e,f\n", maxRowBytes/4), append([][]string{{"a", "b"}, quote}, slices.Repeat([][]string{{"e", "f"}}, maxRowBytes/4)...)},
		"NUL":              {',', "a,b\nc\x00,d\n", [][]string{{"a", "b"}, {csv.ErrNUL.Error()}}},
		"long":             {',', strings.Repeat("x", 2*maxRowBytes) + "\na,b", [][]string{{csv.ErrLong.Error()}, {"a", "b"}}},
	} {
		d := csv.Dialect{Separator: c.separator, LineEnd: '\n'}
		for how, in := range map[string]io.Reader{"": strings.NewReader(c.text), ", byte by byte": iotest.OneByteReader(strings.NewReader(c.text))} {
			if d := cmp.Diff(c.want, readAll(t, in, d)); d != "" {
				t.Errorf("%s%s: %s", name, how, d)
			}
		}
	}
}

func TestRecognise_DetectsDialect(t *testing.T) {
	t.Parallel()
	score := func(row []string) int { return 100*btoi(slices.Contains(row, "user")) + len(row) }
	for name, c := range map[string]struct {
		text      string
		separator byte
		header    int
	}{
		"comma":      {"user,right\n1,1\n", ',', 0},
		"semicolon":  {"user;right\n1,5;1\n", ';', 0},
		"tab":        {"user\tright\n1\t1\n", '\t', 0},
		"pipe":       {"user|right\n1|1\n", '|', 0},
		"named":      {"sep=;\r\nuser;right\r\n", ';', 1},
		"title":      {"Log of 2024, all\n\nuser;right\n1;1\n", ';', 1},
		"old line":   {"user,right\r1,1\r", ',', 0},
		"one column": {"user\n1\n", ',', 0},
	} {
		found := csv.Recognise([]byte(c.text), true, score)
		if found.Separator != c.separator || found.Header != c.header || (found.LineEnd == '\r') != (name == "old line") {
			t.Errorf("%s: %q, %+v", name, c.text, found)
		}
	}
}

// toUTF8 converts the whole input to UTF-8.
func toUTF8(in io.Reader, name string) (string, error) {
	all, err := io.ReadAll(csv.ToUTF8(in, name))
	return string(all), err
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

func TestEncoding_ConvertsTextToUTF8(t *testing.T) {
	t.Parallel()
	const text = "Übung,„Größe“ – œuvre\n"
	encode := func(e interface{ String(string) (string, error) }) string {
		out, err := e.String(text)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	wide := encode(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder())
	for name, encoded := range map[string]string{
		"UTF-8": text, "UTF-8 with a mark": "\uFEFF" + text,
		"UTF-16": wide, "UTF-16 big": encode(unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder()),
	} {
		ascii := strings.Repeat("ascii only\n", 5000)
		if strings.HasPrefix(name, "UTF-16") || strings.HasSuffix(name, "mark") {
			ascii = ""
		}
		for _, in := range []io.Reader{strings.NewReader(ascii + encoded), iotest.OneByteReader(strings.NewReader(ascii + encoded))} {
			got, err := toUTF8(in, "")
			if err != nil || got != ascii+text {
				t.Errorf("%s: %.60q, %v", name, strings.TrimPrefix(got, ascii), err)
			}
		}
	}
	russian, err := charmap.Windows1251.NewEncoder().String("Сложение,1\n")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := toUTF8(strings.NewReader(russian), "windows-1251"); got != "Сложение,1\n" {
		t.Errorf("%q, %v", got, err)
	}
	for _, name := range []string{"", "utf-8"} {
		if got, err := toUTF8(strings.NewReader(russian), name); got != russian {
			t.Errorf("encoding %q: got %q, %v, want the bytes unchanged", name, got, err)
		}
	}
	if got, err := toUTF8(strings.NewReader("\uFEFF"+text), "windows-1251"); got != text {
		t.Errorf("a mark and a name: got %q, %v, want %q", got, err, text)
	}
}

// Any input that encoding/csv accepts must give the same rows.
func FuzzStandardRows(f *testing.F) {
	f.Add([]byte("a,\"b\"\"c\"\r\n\n\"d\ne\",f\n"))
	f.Add([]byte("\"a\",b\n\" c\" ,d"))
	f.Fuzz(func(t *testing.T, data []byte) {
		standard := stdcsv.NewReader(bytes.NewReader(data))
		standard.FieldsPerRecord = -1
		want, err := standard.ReadAll()
		if err != nil || bytes.ContainsAny(data, "\x00\\") || bytes.Contains(data, []byte("\r\r")) || len(data) > maxRowBytes {
			return
		}
		if d := cmp.Diff(want, readAll(t, bytes.NewReader(data), csv.Standard())); d != "" {
			t.Errorf("%q: %s", data, d)
		}
	})
}

// Rows that are completely buffered take a fast path. It must agree with reading byte by byte.
func FuzzRowsDoNotDependOnHowBytesCome(f *testing.F) {
	f.Add([]byte("a,bcdefghij,,k\r\n\n,\nalone\n1,2,3,4,5,6,7,8,9\r,\nl,m\"n\no,\"p\nq\"\n\xac,-\x80\n12345,7\n\"r\",s,and the last"), byte(','))
	f.Add([]byte("a\tb\n\"c\td\ne\tf\"\ng\t\r\nh\ti is the last"), byte('\t'))
	f.Fuzz(func(t *testing.T, data []byte, separator byte) {
		if len(data) > maxRowBytes || !strings.Contains(",;|\t", string(separator)) {
			return
		}
		d := csv.Dialect{Separator: separator, LineEnd: '\n'}
		if d := cmp.Diff(readAll(t, iotest.OneByteReader(bytes.NewReader(data)), d), readAll(t, bytes.NewReader(data), d)); d != "" {
			t.Errorf("%q: %s", data, d)
		}
	})
}
