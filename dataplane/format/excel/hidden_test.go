package excel

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/xuri/excelize/v2"
)

func visibilityOf(t *testing.T, data []byte) []Visibility {
	t.Helper()
	r, err := Open(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close() //nolint:errcheck // read only
	sheets, err := r.Visibility()
	if err != nil {
		t.Fatal(err)
	}
	return sheets
}

func TestVisibility_FindsFirstHiddenRowWithValue(t *testing.T) {
	const cell = `<c><v>7</v></c>`
	for _, test := range []struct {
		name, row string
		want      int
	}{
		{name: "visible", row: `<row hidden="false" ht="12.8">` + cell},
		{name: "hidden by Excel", row: `<row hidden="1">` + cell, want: 2},
		{name: "hidden by LibreOffice", row: `<row hidden="true" ht="12.8">` + cell, want: 2},
		{name: "zero height", row: `<row ht="0">` + cell, want: 2},
		{name: "hidden and empty", row: `<row hidden="1">`},
	} {
		t.Run(test.name, func(t *testing.T) {
			visible := "<row>" + cell + "</row>"
			sheets := visibilityOf(t, byHand(t, visible+test.row+"</row>"+visible))
			if got := sheets[0].FirstHiddenRow; got != test.want {
				t.Errorf("first hidden row = %d, want %d", got, test.want)
			}
		})
	}
}

func TestVisibility_FindsHiddenColumns(t *testing.T) {
	sheets := visibilityOf(t, written(t, func(f *excelize.File) error {
		return errors.Join(f.SetCellValue("Sheet1", "A1", 7), f.SetColVisible("Sheet1", "B:C", false), f.SetColWidth("Sheet1", "E", "E", 0))
	}))
	for index, want := range []bool{false, true, true, false, true, false} {
		if got := sheets[0].HidesColumn(index); got != want {
			t.Errorf("HidesColumn(%d) = %t, want %t", index, got, want)
		}
	}
}

func TestVisibility_ListsSheetsWithValues(t *testing.T) {
	got := visibilityOf(t, written(t, func(f *excelize.File) error {
		for _, name := range []string{"Empty", "Hidden"} {
			if _, err := f.NewSheet(name); err != nil {
				return err
			}
		}
		return errors.Join(f.SetCellValue("Sheet1", "A1", 7), f.SetCellValue("Hidden", "A1", 8), f.SetSheetVisible("Hidden", false))
	}))
	want := []Visibility{{Sheet: "Sheet1"}, {Sheet: "Hidden", IsHidden: true}}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(Visibility{})); diff != "" {
		t.Errorf("sheets (-want +got):\n%s", diff)
	}
}

func TestCountPaddedDigits_CountsZerosBeforeThePoint(t *testing.T) {
	for format, want := range map[string]int{"General": 0, "0.000": 1, "000000": 6, `"00"#0`: 1, "000-00;0": 5} {
		if got := countPaddedDigits(format); got != want {
			t.Errorf("countPaddedDigits(%q) = %d, want %d", format, got, want)
		}
	}
}
