package excel

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"testing"
)

// withPart returns a copy of a workbook with one more part.
func withPart(t *testing.T, data []byte, name, text string) []byte {
	t.Helper()
	in, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range in.File {
		if err := archive.Copy(f); err != nil {
			t.Fatal(err)
		}
	}
	w, err := archive.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(w, text)
	if err := errors.Join(err, archive.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestHasFilter_FindsCriteriaInAnyPart(t *testing.T) {
	const table = "xl/tables/table1.xml"
	for _, test := range []struct {
		name, part, text string
		want             bool
	}{
		{name: "buttons", part: table, text: `<autoFilter ref="A1:B2"><filterColumn colId="0" hiddenButton="1"/></autoFilter>`},
		{name: "conditional format", part: table, text: `<cfRule type="top10"/><t>filters &lt;filters></t>`},
		{name: "data of an add-in", part: "customXml/item1.xml", text: `<filters/>`},
		{name: "blank cells", part: table, text: `<filterColumn><filters blank="1"/></filterColumn>`, want: true},
		{name: "comparison", part: table, text: `<customFilters><customFilter val="3"/></customFilters>`, want: true},
		{name: "largest values", part: table, text: `<top10 val="3"/>`, want: true},
		{name: "this month", part: table, text: `<dynamicFilter type="thisMonth"/>`, want: true},
		{name: "colour", part: table, text: `<colorFilter dxfId="0"/>`, want: true},
		{name: "icon", part: table, text: `<x14:iconFilter iconSet="3Flags"/>`, want: true},
		{name: "sheet view", part: "xl/namedSheetViews/namedSheetView1.xml", text: `<filter><x:filters></x:filters></filter>`, want: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			data := withPart(t, byHand(t, "<row><c><v>7</v></c></row>"), test.part, test.text)
			r, err := Open(bytes.NewReader(data), int64(len(data)))
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close() //nolint:errcheck // read only
			got, err := r.HasFilter()
			if err != nil {
				t.Fatal(err)
			}
			if got != test.want {
				t.Errorf("HasFilter() = %t, want %t", got, test.want)
			}
		})
	}
}
