package csv

import (
	"io"
	"slices"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// KnownEncoding reports whether name, such as windows-1251, is a supported encoding.
func KnownEncoding(name string) bool {
	_, err := htmlindex.Get(name)
	return err == nil
}

// IsSingleByte reports whether name is a known encoding with one byte for each character, such as windows-1252.
func IsSingleByte(name string) bool {
	named, _ := htmlindex.Get(name) // nil for an unknown name
	_, isCharmap := named.(*charmap.Charmap)
	return isCharmap || named == charmap.ISO8859_8I
}

// ToUTF8 returns a reader that converts in to UTF-8 without a byte-order mark. A mark takes precedence over name, which is a known
// encoding or empty. The default is UTF-8, whose bytes pass unchanged, so the caller must reject the values that are invalid.
func ToUTF8(in io.Reader, name string) io.Reader {
	named, err := htmlindex.Get(name)
	if err != nil || named == unicode.UTF8 { // the decoder of UTF-8 would replace invalid bytes, and so merge different names
		named = encoding.Nop
	}
	return transform.NewReader(in, unicode.BOMOverride(named.NewDecoder()))
}

// Readings returns the distinct meanings that a text has in the known encodings other than Unicode.
func Readings(text string) (readings []string) {
	for _, e := range slices.Concat(charmap.All, japanese.All, korean.All, simplifiedchinese.All, traditionalchinese.All) {
		if _, err := htmlindex.Name(e); err != nil {
			continue
		}
		if reading, err := e.NewDecoder().String(text); err == nil && !slices.Contains(readings, reading) {
			readings = append(readings, reading)
		}
	}
	return readings
}
