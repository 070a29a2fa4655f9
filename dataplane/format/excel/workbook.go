package excel

import (
	"archive/zip"
	"encoding/xml"
	"io"
	"path"
	"strings"
)

// workbook holds the data that all sheets share.
type workbook struct {
	parts         map[string]*zip.File // keyed by lower-case name
	sheets        []sheetPart          // the visible sheets
	hiddenSheets  []sheetPart          // the other sheets
	sharedStrings []string             // the shared string table
	dates         []bool               // whether each style formats dates or times
	minDigits     []int                // the number of digits to which each style pads a whole number with zeros
	date1904      bool                 // serial dates count from 1904
}

// sheetPart holds the part name and the display name of a sheet.
type sheetPart struct{ part, name string }

// relation is a link from one part to another.
type relation struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

func openWorkbook(r io.ReaderAt, size int64) (*workbook, error) {
	z, err := zip.NewReader(r, size)
	if err != nil {
		return nil, explainNonZipFile(io.NewSectionReader(r, 0, size), err)
	}
	b := &workbook{parts: map[string]*zip.File{}}
	left := uint64(maxBytes)
	for _, f := range z.File {
		if f.UncompressedSize64 > min(left, maxPartBytes) {
			return nil, errTooLarge
		}
		left -= f.UncompressedSize64
		b.parts[strings.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	return b, b.read()
}

// read reads everything except the sheets.
func (b *workbook) read() error {
	if b.parts["_rels/.rels"] == nil {
		return errNotXLSX
	}
	top, err := b.relations("")
	if err != nil {
		return err
	}
	for _, r := range top {
		if strings.HasSuffix(r.Type, "/officeDocument") && strings.HasSuffix(r.Target, ".xml") {
			return b.readMain(r.Target)
		}
	}
	return errNotXLSX
}

// readMain reads the part that lists the sheets, and then the styles and the shared strings.
func (b *workbook) readMain(name string) error {
	var main struct {
		XMLName    xml.Name
		Properties struct {
			Date1904 bool `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []struct {
			Name  string `xml:"name,attr"`
			State string `xml:"state,attr"`
			ID    string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
	}
	if err := b.decode(name, &main); err != nil {
		return err
	}
	if main.XMLName.Local != "workbook" {
		return errNotXLSX
	}
	b.date1904 = main.Properties.Date1904
	relations, err := b.relations(name)
	if err != nil {
		return err
	}
	worksheets := map[string]string{}
	for _, r := range relations {
		switch path.Base(r.Type) {
		case "worksheet":
			worksheets[r.ID] = r.Target
		case "styles":
			err = b.readStyles(r.Target)
		case "sharedStrings":
			err = b.readSharedStrings(r.Target)
		}
		if err != nil {
			return err
		}
	}
	for _, s := range main.Sheets {
		sheet := sheetPart{worksheets[s.ID], s.Name}
		switch {
		case sheet.part == "": // a chart has no cells
		case s.State == "" || s.State == "visible":
			b.sheets = append(b.sheets, sheet)
		default:
			b.hiddenSheets = append(b.hiddenSheets, sheet)
		}
	}
	return nil
}

// relations returns the relations of a part, or of the whole file if name is empty. Their targets are resolved to part
// names.
func (b *workbook) relations(name string) ([]relation, error) {
	dir, base := path.Split(name)
	var all struct {
		Relations []relation `xml:"Relationship"`
	}
	if err := b.decode(path.Join(dir, "_rels", base+".rels"), &all); err != nil {
		return nil, err
	}
	for k, r := range all.Relations {
		if !strings.HasPrefix(r.Target, "/") {
			r.Target = path.Join(dir, r.Target)
		}
		all.Relations[k].Target = strings.TrimPrefix(r.Target, "/")
	}
	return all.Relations, nil
}

// open opens the named part with a limit on the number of bytes to read.
func (b *workbook) open(name string, limit int) (*part, error) {
	f := b.parts[strings.ToLower(name)]
	if f == nil {
		return nil, corruptf("%s is missing", name)
	}
	return openPart(f, limit)
}

// decode reads a small part into v.
func (b *workbook) decode(name string, v any) error {
	p, err := b.open(name, maxInfoBytes)
	if err != nil {
		return err
	}
	defer p.Close() //nolint:errcheck // read only
	if err := p.Decode(v); err != nil {
		return p.explain(err)
	}
	return p.finish()
}

// readSharedStrings reads the shared strings.
func (b *workbook) readSharedStrings(name string) error {
	p, err := b.open(name, maxTextBytes)
	if err != nil {
		return err
	}
	defer p.Close() //nolint:errcheck // read only
	for {
		t, err := p.token()
		if err != nil {
			return err
		}
		switch t := t.(type) {
		case xml.StartElement:
			if t.Name.Local != "si" {
				continue
			}
			text, err := p.text("si")
			if err != nil {
				return err
			}
			b.sharedStrings = append(b.sharedStrings, unescape(text))
			p.input.left -= 16 // charge the string header's 16 bytes against the size limit
		case xml.EndElement:
			return p.finish()
		}
	}
}
