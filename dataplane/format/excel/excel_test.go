package excel

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/xuri/excelize/v2"
)

// rows returns all rows of a workbook.
func rows(data []byte) ([][]string, error) {
	r, err := Open(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read only
	var all [][]string
	for {
		row, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		all = append(all, append([]string{}, row...))
	}
}

// written returns a workbook that Excelize has written.
func written(t *testing.T, fill func(f *excelize.File) error, options ...excelize.Options) []byte {
	t.Helper()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	if err := fill(f); err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := f.Write(&b, options...); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestCell_TextDoesNotDependOnFormatting(t *testing.T) {
	for _, c := range []struct {
		value  any
		format string
		want   string
	}{
		{12, "0.00", "12"},
		{1234567.5, `#,##0.00\ "Dollars per day"`, "1234567.5"},
		{0.5, "0%", "0.5"},
		{-2.5e-7, "0.00E+00", "-0.00000025"},
		{1735650300123, "[Red]General", "1735650300123"},
		{uint64(12345678901234567), "General", "12345678901234567"},
		{true, "General", "TRUE"},
		{false, "yyyy", "FALSE"},
		{"1E5", "0.00", "1E5"},
		{" 0012\r\n", "@", " 0012\r\n"},
		{46022, "dd.mm.yyyy", "2025-12-31"},
		{46022, "[$-409]mmmm d, yyyy", "2025-12-31"},
		{46022.756, "d/m/yy", "2025-12-31 18:08:38.4"},
		{46022.75, "h:mm AM/PM;@", "2025-12-31 18:00:00"},
		{0.75, "[h]:mm", "18:00:00"},
		{1, "yyyy-mm-dd", "1900-01-01"},
		{-1, "yyyy-mm-dd", "-1"},
	} {
		data := written(t, func(f *excelize.File) error {
			style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &c.format})
			return errors.Join(err, f.SetCellValue("Sheet1", "A1", c.value), f.SetCellStyle("Sheet1", "A1", "A1", style))
		})
		got, err := rows(data)
		if d := cmp.Diff([][]string{{c.want}}, got); d != "" || err != nil {
			t.Errorf("%v as %q: %s %v", c.value, c.format, d, err)
		}
	}
}

func TestDateText_KeepsMillisecondsInBothDateSystems(t *testing.T) {
	start := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)
	for since1904, first := range map[bool]time.Time{false: time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC), true: time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)} {
		b := &workbook{date1904: since1904}
		for k := range 20_000 {
			at := start.Add(time.Duration(k) * 7_654_321 * time.Millisecond)
			days := math.Nextafter(float64(at.Sub(first)/time.Millisecond)/(24*60*60*1000), float64(k%2)*math.MaxFloat64)
			if got, want := b.dateText(days), strings.TrimSuffix(at.Format("2006-01-02 15:04:05.999"), " 00:00:00"); got != want {
				t.Fatalf("1904 %v: %s, not %s", since1904, got, want)
			}
		}
	}
}

func TestOpen_ReadsFirstVisibleNonEmptySheet(t *testing.T) {
	data := written(t, func(f *excelize.File) error {
		style, err := f.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
		for _, name := range []string{"Secret", "Answers", "Notes"} {
			if _, err := f.NewSheet(name); err != nil {
				return err
			}
		}
		date1904 := true
		return errors.Join(err,
			f.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: &date1904}),
			f.SetCellStyle("Sheet1", "A1", "C9", style), // this sheet has styled cells but no values
			f.SetCellValue("Secret", "A1", "hidden"),
			f.SetSheetVisible("Secret", false),
			f.SetCellRichText("Answers", "B2", []excelize.RichTextRun{{Text: "stu"}, {Text: "dent", Font: &excelize.Font{Bold: true}}}),
			f.SetCellValue("Answers", "D2", time.Date(2026, 11, 1, 2, 3, 4, 5e6, time.UTC)),
			f.SetCellValue("Answers", "A5", "last"),
			f.SetCellStyle("Answers", "B5", "F20", style),
			f.SetCellValue("Notes", "A1", "a note"))
	})
	got, err := rows(data)
	want := [][]string{{}, {"", "student", "", "2026-11-01 02:03:04.005"}, {}, {}, {"last"}}
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Error(d, err)
	}
}

// byHand returns a minimal hand-written workbook whose sheet has the given content. Like some programs, it omits
// everything that is optional.
func byHand(t *testing.T, sheetData string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range map[string]string{
		"_rels/.rels":                 `<Relationships><Relationship Id="a" Type="http://x/officeDocument" Target="/xl/book.xml"/></Relationships>`,
		"xl/book.xml":                 `<x:workbook xmlns:x="m" xmlns:r="r"><x:sheets><x:sheet name="A" sheetId="1" r:id="s"/></x:sheets></x:workbook>`,
		"xl/_rels/book.xml.rels":      `<Relationships><Relationship Id="s" Type="http://x/worksheet" Target="worksheets/One.xml"/><Relationship Id="t" Type="http://x/sharedStrings" Target="texts.xml"/></Relationships>`,
		`xl\worksheets\one.xml`:       `<x:worksheet xmlns:x="m"><x:sheetData>` + sheetData + `</x:sheetData></x:worksheet>`,
		"xl/texts.xml":                `<sst><si><t>a&amp;_x005F_x000D_</t></si><si/><si><r><t>東</t></r><r><t>京</t></r><rPh><t>トウキョウ</t></rPh></si></sst>`,
		"xl/media/unrelated text.txt": "text",
	} {
		w, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestRead_AcceptsMissingCellReferences(t *testing.T) {
	got, err := rows(byHand(t, `<x:row><x:c t="s"><x:v>0</x:v></x:c><x:c t="s"><x:v>1</x:v></x:c><x:c t="s"><x:v>2</x:v></x:c></x:row>
		<x:row r="3"><x:c t="e"><x:f>NA()</x:f><x:v>#N/A</x:v></x:c><x:c r="C3" t="inlineStr"><x:is><x:t>in line</x:t></x:is></x:c><x:c t="str"><x:f>A1&amp;"!"</x:f><x:v>a!</x:v></x:c></x:row>
		<x:row><x:c t="d"><x:v>2026-11-01T02:03:04.500</x:v></x:c><x:c><x:f>1/2</x:f><x:v>5E-1</x:v></x:c><x:c><x:v>0.30000000000000004</x:v></x:c></x:row><x:row/>`))
	want := [][]string{{"a&_x000D_", "", "東京"}, {}, {"#N/A", "", "in line", "a!"}, {"2026-11-01 02:03:04.5", "0.5", "0.3"}}
	if d := cmp.Diff(want, got); d != "" || err != nil {
		t.Error(d, err)
	}
}

// inDirectory returns a copy of a ZIP file in which field is written at the given offset of every central directory
// entry.
func inDirectory(data []byte, offset int, field string) []byte {
	data = bytes.Clone(data)
	parts := bytes.SplitAfter(data, []byte("PK\x01\x02"))
	for _, entry := range parts[1:] {
		copy(entry[offset-4:], field)
	}
	return data
}

func TestOpen_ExplainsUnreadableFiles(t *testing.T) {
	fill := func(f *excelize.File) error { return f.SetCellValue("Sheet1", "A1", strings.Repeat("text ", 5000)) }
	whole := written(t, fill)
	flipped := bytes.Clone(whole)
	at := bytes.Index(whole, []byte("xl/worksheets/sheet1.xml")) + 200
	flipped[at] ^= 0x55
	for name, c := range map[string]struct {
		data []byte
		want string
	}{
		"cut":        {whole[:len(whole)/2], "corrupt"},
		"flipped":    {flipped, "corrupt"},
		"checksum":   {inDirectory(whole, 16, "\x01\x02\x03\x04"), "corrupt"},
		"bad row":    {byHand(t, `<row r="2"><c><v>1</v></c></row><row r="1"/>`), "row 1 follows row 2"},
		"bad text":   {byHand(t, `<row><c t="s"><v>3</v></c></row>`), "shared string 3 is missing"},
		"not closed": {byHand(t, `<row><c><v>1</v></c>`), "corrupt"},
		"encrypted":  {written(t, fill, excelize.Options{Password: "open sesame"}), "encrypted"},
		"old":        {append([]byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"), make([]byte, 4096)...), "save it as .xlsx or CSV"},
		"CSV":        {[]byte("student,item\n"), "is not an .xlsx workbook"},
		"other ZIP":  {[]byte("PK\x05\x06" + strings.Repeat("\x00", 18)), "is not an .xlsx workbook"},
		"huge":       {inDirectory(whole, 24, "\xfe\xff\xff\xff"), "too large"},
	} {
		if _, err := rows(c.data); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSheet_EnforcesPartSizeLimit(t *testing.T) {
	data := byHand(t, `<row><c><v>`+strings.Repeat("1", 10_000)+`</v></c></row>`)
	b, err := openWorkbook(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	s, err := b.openSheet(b.sheets[0].part)
	if err != nil {
		t.Fatal(err)
	}
	s.input.left = 9000
	if err := s.readRow(xml.StartElement{}); !errors.Is(err, errTooLarge) {
		t.Error(err)
	}
}

// broken is an io.ReaderAt that always fails.
type broken struct{ err error }

func (b broken) ReadAt([]byte, int64) (int, error) { return 0, b.err }

func TestOpen_WrapsReadErrors(t *testing.T) {
	lost := errors.New("connection lost")
	if _, err := Open(broken{lost}, 1000); !errors.Is(err, lost) {
		t.Error(err)
	}
}
