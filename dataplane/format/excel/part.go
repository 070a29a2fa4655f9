package excel

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// part is an XML file inside the workbook.
type part struct {
	*xml.Decoder
	io.Closer
	name  string
	input *boundedReader
	buf   []byte // buffer for text
}

// boundedReader reads at most left bytes, so that a malicious file cannot fill the memory.
type boundedReader struct {
	io.Reader
	left int
}

func (b *boundedReader) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, errTooLarge
	}
	n, err := b.Reader.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

// openPart opens a part, of which at most most bytes are read.
func openPart(f *zip.File, most int) (*part, error) {
	r, err := f.Open()
	if err != nil {
		return nil, damaged("%s: %w", f.Name, err)
	}
	input := &boundedReader{r, most}
	return &part{Decoder: xml.NewDecoder(input), Closer: r, name: f.Name, input: input}, nil
}

// explain returns the error for one of reading the part.
func (p *part) explain(err error) error {
	switch {
	case errors.Is(err, errTooLarge):
		return errTooLarge
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF // a complete part is left at the end of an element
	}
	return damaged("%s: %w", p.name, err)
}

// finish reads the rest of the part, at whose end is its checksum.
func (p *part) finish() error {
	if _, err := io.Copy(io.Discard, p.input.Reader); err != nil {
		return p.explain(err)
	}
	return nil
}

// token returns the next token, whose names have no namespace. It is valid until the next call.
func (p *part) token() (xml.Token, error) {
	t, err := p.RawToken()
	if err != nil {
		return nil, p.explain(err)
	}
	return t, nil
}

// text reads up to the end of an element and returns the text of its values: <v>, or <t>, of which
// rich text has several. The pronunciation of a text (<rPh>) is left out.
func (p *part) text(element string) (string, error) {
	p.buf = p.buf[:0]
	inValue, inPronunciation := false, false
	for {
		t, err := p.token()
		if err != nil {
			return "", err
		}
		switch t := t.(type) {
		case xml.StartElement:
			inPronunciation = inPronunciation || t.Name.Local == "rPh"
			inValue = !inPronunciation && (t.Name.Local == "v" || t.Name.Local == "t")
		case xml.CharData:
			if inValue {
				p.buf = append(p.buf, t...)
			}
		case xml.EndElement:
			if t.Name.Local == element {
				return string(p.buf), nil
			}
			inValue, inPronunciation = false, inPronunciation && t.Name.Local != "rPh"
		}
	}
}

// attribute returns the value of an attribute, or "".
func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name && a.Name.Space == "" {
			return a.Value
		}
	}
	return ""
}

// escaped matches a character that XML does not allow, as Excel writes it: _x000D_ is a carriage
// return.
var escaped = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escaped.ReplaceAllStringFunc(text, func(e string) string {
		code, _ := strconv.ParseUint(e[2:6], 16, 16) //nolint:errcheck // the expression matches
		return string(rune(code))
	})
}
