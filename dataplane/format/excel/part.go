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
	buf   []byte // reused by the text method
}

// boundedReader fails with errTooLarge once its byte budget is used up, so that a malicious file cannot fill the
// memory.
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

// openPart opens a part with a limit on the number of bytes to read.
func openPart(f *zip.File, limit int) (*part, error) {
	r, err := f.Open()
	if err != nil {
		return nil, corruptf("%s: %w", f.Name, err)
	}
	input := &boundedReader{r, limit}
	return &part{Decoder: xml.NewDecoder(input), Closer: r, name: f.Name, input: input}, nil
}

// explain converts an error from reading the part into an error for the user.
func (p *part) explain(err error) error {
	switch {
	case errors.Is(err, errTooLarge):
		return errTooLarge
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF // a complete part ends with a closing tag, so reaching EOF means that it is truncated
	}
	return corruptf("%s: %w", p.name, err)
}

// finish reads the rest of the part, so that its checksum is verified.
func (p *part) finish() error {
	if _, err := io.Copy(io.Discard, p.input.Reader); err != nil {
		return p.explain(err)
	}
	return nil
}

// token returns the next token without resolving namespaces. It is valid until the next call.
func (p *part) token() (xml.Token, error) {
	t, err := p.RawToken()
	if err != nil {
		return nil, p.explain(err)
	}
	return t, nil
}

// text reads to the end of an element, and returns the text of its <v> or <t> children. Rich text has several <t>
// children. Phonetic readings (<rPh>) are skipped.
func (p *part) text(element string) (string, error) {
	p.buf = p.buf[:0]
	inValue := false
	inPronunciation := false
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
			inValue = false
			inPronunciation = inPronunciation && t.Name.Local != "rPh"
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

// escaped matches Excel's escapes for characters that XML does not allow. For example, _x000D_ is a carriage return.
var escaped = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escaped.ReplaceAllStringFunc(text, func(e string) string {
		code, _ := strconv.ParseUint(e[2:6], 16, 16) //nolint:errcheck // the pattern guarantees hex digits
		return string(rune(code))
	})
}
