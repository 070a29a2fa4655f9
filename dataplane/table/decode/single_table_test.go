package decode_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

// rosterWorkbook returns a workbook with the students ada and ben and an empty second sheet, after change has edited it.
func rosterWorkbook(t *testing.T, change func(f *excelize.File) error) []byte {
	t.Helper()
	f := excelize.NewFile()
	defer f.Close() //nolint:errcheck // in memory
	_, sheetErr := f.NewSheet("Sheet2")
	classErr := f.SetSheetCol("Sheet1", "A1", &[]string{"class", "7a", "7b"})
	studentErr := f.SetSheetCol("Sheet1", "B1", &[]string{"student", "ada", "ben"})
	changeErr := change(f)
	out, err := f.WriteToBuffer()
	if err := errors.Join(sheetErr, classErr, studentErr, changeErr, err); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// archiveOfCopies returns a zip archive that has data under each name.
func archiveOfCopies(t *testing.T, data []byte, names ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range names {
		w, err := archive.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(data); err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func compressWithGzip(t *testing.T, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(data)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// scanStudentColumn returns the values of the column "student", separated by spaces.
func scanStudentColumn(t *testing.T, data []byte, singleTable bool) (string, error) {
	t.Helper()
	file := tabletest.FileOf(data)
	file.SingleTable = singleTable
	var ids []string
	err := file.Scan(t.Context(), [schema.NumFields]string{schema.FieldStudent: "student"}, func(_ int64, v *schema.Values) error {
		ids = append(ids, strings.Clone(v[schema.FieldStudent]))
		return nil
	})
	return strings.Join(ids, " "), err
}

func TestSingleTable_ReadsPlainFiles(t *testing.T) {
	t.Parallel()
	plain := rosterWorkbook(t, func(*excelize.File) error { return nil })
	for name, data := range map[string][]byte{
		"empty second sheet":    plain,
		"other column hidden":   rosterWorkbook(t, func(f *excelize.File) error { return f.SetColVisible("Sheet1", "A", false) }),
		"archive of one file":   archiveOfCopies(t, plain, "a.xlsx", "__MACOSX/._a.xlsx"),
		"filter buttons":        rosterWorkbook(t, func(f *excelize.File) error { return f.AutoFilter("Sheet1", "A1:B3", nil) }),
		"title and empty lines": []byte("Leavers\n\nstudent,class\nada,7a\nben,7b\n\n,\n"),
		"list with empty lines": []byte("student\nada\n\nben\n"),
		"title":                 []byte("Leavers 2026,\nstudent,class\nada,7a\nben,7b\n"),
		"label in a middle row": []byte("student,course\nada,Media\nben,Latin\n"),
		"unnamed first column":  []byte(";student\n0;ada\n1;ben\n"),
	} {
		t.Run(name, func(t *testing.T) {
			got, err := scanStudentColumn(t, data, true)
			if err != nil {
				t.Fatal(err)
			}
			if want := "ada ben"; got != want {
				t.Errorf("students = %q, want %q", got, want)
			}
		})
	}
}

func TestSingleTable_RejectsFilesThatAnImportReads(t *testing.T) {
	t.Parallel()
	filtered := rosterWorkbook(t, func(f *excelize.File) error { return f.SetRowVisible("Sheet1", 3, false) })
	hiddenColumn := rosterWorkbook(t, func(f *excelize.File) error { return f.SetColVisible("Sheet1", "B", false) })
	twoSheets := rosterWorkbook(t, func(f *excelize.File) error { return f.SetCellValue("Sheet2", "A1", "cy") })
	hiddenSheet := rosterWorkbook(t, func(f *excelize.File) error {
		return errors.Join(f.SetCellValue("Sheet2", "A1", "cy"), f.SetSheetVisible("Sheet2", false))
	})
	sorted := rosterWorkbook(t, func(f *excelize.File) error { return f.SetSheetCol("Sheet1", "B1", &[]string{"4", "student", "ben"}) })
	padded := rosterWorkbook(t, func(f *excelize.File) error {
		style, err := f.NewStyle(&excelize.Style{CustomNumFmt: new("0000")})
		return errors.Join(err, f.SetCellValue("Sheet1", "B2", 7), f.SetCellStyle("Sheet1", "B2", "B2", style))
	})
	criterion := rosterWorkbook(t, func(f *excelize.File) error {
		return f.AutoFilter("Sheet1", "A1:B3", []excelize.AutoFilterOptions{{Column: "A", Expression: "x == 7a"}})
	})
	for _, test := range []struct {
		name    string
		data    []byte
		wantErr string
	}{
		{name: "hidden row", data: filtered, wantErr: "row 3"},
		{name: "hidden row in an archive", data: archiveOfCopies(t, filtered, "a.xlsx"), wantErr: "row 3"},
		{name: "hidden row in a gzip file", data: compressWithGzip(t, filtered), wantErr: "row 3"},
		{name: "filter without hidden rows", data: criterion, wantErr: "stores a filter"},
		{name: "hidden student column", data: hiddenColumn, wantErr: `column "student"`},
		{name: "two sheets", data: twoSheets, wantErr: `"Sheet1" and "Sheet2"`},
		{name: "hidden sheet", data: hiddenSheet, wantErr: `hidden sheet "Sheet2"`},
		{name: "sorted header", data: sorted, wantErr: `"4" stands above the header`},
		{name: "sorted header in text", data: []byte("4,Ada\nstudent,name\nben,Ben\n"), wantErr: `"4" stands above the header`},
		{name: "padded numbers", data: padded, wantErr: "leading zeros"},
		{name: "two files", data: archiveOfCopies(t, []byte("student\nben\n"), "a.csv", "b.csv"), wantErr: `"a.csv" and "b.csv"`},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, err := scanStudentColumn(t, test.data, true)
			logtest.MustFail(t, err, test.wantErr)
			if got != "" {
				t.Errorf("students = %q, want none", got)
			}
			got, err = scanStudentColumn(t, test.data, false)
			if !strings.Contains(got, "ben") {
				t.Errorf("without SingleTable: students = %q (%v), want ben among them", got, err)
			}
		})
	}
}

func TestSingleTable_DoesNotSuggestColumnPositions(t *testing.T) {
	t.Parallel()
	_, err := scanStudentColumn(t, []byte("4,2024\n7,2023\n"), true)
	logtest.MustFail(t, err, "no such column")
	if strings.Contains(err.Error(), "position") {
		t.Errorf("error = %q, want no advice about positions", err)
	}
}

func TestSingleTable_RejectsBrokenBlocks(t *testing.T) {
	t.Parallel()
	withRow := func(cell string, values ...string) []byte {
		return rosterWorkbook(t, func(f *excelize.File) error { return f.SetSheetRow("Sheet1", cell, &values) })
	}
	for _, test := range []struct {
		name    string
		data    []byte
		wantErr string
	}{
		{name: "well-known label", data: []byte("name,student\nAda,251\nBen,252\nTotal,503\n,\n"), wantErr: "row 4 may have a total"},
		{name: "empty line", data: []byte("Leavers\r\n\r\nclass;student\r\n7a;4\r\n\r\n7b;9\r\n"), wantErr: "row 5 is empty"},
		{name: "empty row in a sheet", data: withRow("A5", "7c", "cy"), wantErr: "row 4 is empty"},
		{name: "short row with a note", data: []byte("class,student\n7a,4\nStaying\n7b,9\n"), wantErr: "row 3 has no student ID"},
		{name: "repeated header", data: withRow("A4", "class", "student"), wantErr: "row 4 is another header"},
		{name: "repeated header of a list", data: []byte("student\n4\nstudent\n9\n"), wantErr: "row 3 is another header"},
		{name: "label beyond the header", data: withRow("B4", "2", "leavers"), wantErr: "row 4 may have a total"},
		{name: "second table beyond the header", data: withRow("D5", "7c", "cy"), wantErr: "row 4 is empty"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := scanStudentColumn(t, test.data, true)
			logtest.MustFail(t, err, test.wantErr)
		})
	}
}
