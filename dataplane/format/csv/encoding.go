package csv

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// ErrEncoding means that text is in an encoding that cannot be recognised.
var ErrEncoding = errors.New("the text is neither valid UTF-8 nor Windows-1252: set its encoding")

// KnownEncoding reports whether name, such as windows-1251, is a supported encoding.
func KnownEncoding(name string) bool {
	_, err := htmlindex.Get(name)
	return err == nil
}

// ToUTF8 returns a reader that converts in to UTF-8 without a byte-order mark. name must be a known encoding or empty.
// If it is empty, the encoding is detected as UTF-8, UTF-16 or Windows-1252, which includes all printable Latin-1
// characters. If the first non-ASCII character is not valid UTF-8, the whole text is read as Windows-1252.
//
// After the text has been read, the returned function reports the name of the encoding.
func ToUTF8(in *bufio.Reader, name string) (text io.Reader, encoding func() string) {
	is := func(name string) func() string { return func() string { return name } }
	head, _ := in.Peek(64)
	switch {
	case bytes.HasPrefix(head, []byte("\xef\xbb\xbf")):
		_, _ = in.Discard(3) // cannot fail after Peek
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xfe\xff")), looksLikeUTF16(head, 1), looksLikeUTF16(head, 0):
		order := unicode.LittleEndian
		if looksLikeUTF16(head, 0) {
			order = unicode.BigEndian
		}
		return unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(in), is("UTF-16")
	case name != "":
		if e, err := htmlindex.Get(name); err == nil {
			return e.NewDecoder().Reader(in), is(name)
		}
	}
	r := &recoder{in: in}
	return r, r.encoding
}

// UnknownEncoding is the name that ToUTF8Lenient reports for an encoding that it cannot recognise.
const UnknownEncoding = "ASCII in the columns that are read"

// ToUTF8Lenient is like ToUTF8 but never fails with ErrEncoding. Instead, the returned function reports UnknownEncoding
// from then on, and only the ASCII characters in the text can be trusted.
func ToUTF8Lenient(in *bufio.Reader, name string) (text io.Reader, encoding func() string) {
	text, encoding = ToUTF8(in, name)
	if r, ok := text.(*recoder); ok {
		r.lenient = true
	}
	return text, encoding
}

// IsASCII reports whether a text has only ASCII characters.
func IsASCII(text []byte) bool { return asciiPrefix(text) == len(text) }

// looksLikeUTF16 reports whether head looks like ASCII text in UTF-16 without a byte-order mark. Every second byte,
// starting at index from, must be 0.
func looksLikeUTF16(head []byte, from int) bool {
	if len(head) < 4 || len(head)%2 != 0 {
		return false
	}
	for k := from; k < len(head); k += 2 {
		if head[k] != 0 || head[k^1] == 0 {
			return false
		}
	}
	return true
}

// recoder passes UTF-8 through unchanged, and converts Windows-1252 to UTF-8.
type recoder struct {
	in            io.Reader
	isUTF8        bool // a valid multi-byte character was seen, so the text is UTF-8
	isWindows1252 bool // the text is Windows-1252
	run           int  // number of consecutive non-ASCII bytes at the end of the input so far

	lenient bool // see ToUTF8Lenient
	unknown bool // the text is neither UTF-8 nor Windows-1252

	raw  []byte // input that has not been converted yet, such as an incomplete character
	out  []byte // converted output that has not been returned yet
	err  error
	page [32 << 10]byte
}

func (r *recoder) encoding() string {
	if r.unknown {
		return UnknownEncoding
	}
	if r.isWindows1252 {
		return "Windows-1252"
	}
	return "UTF-8"
}

// otherCodePageRun is the number of consecutive non-ASCII bytes that shows that a text is not Windows-1252. No language
// that uses Windows-1252 has that many in a row.
const otherCodePageRun = 6

// Read implements io.Reader.
func (r *recoder) Read(p []byte) (int, error) {
	for len(r.out) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		if r.isUTF8 && len(r.raw) == 0 {
			return r.in.Read(p)
		}
		n, err := r.in.Read(r.page[:])
		if r.err = err; n > 0 && !r.isWindows1252 && len(r.raw) == 0 && asciiPrefix(r.page[:n]) == n {
			r.out = r.page[:n]
			break
		}
		r.raw = append(r.raw, r.page[:n]...)
		r.convert()
	}
	n := copy(p, r.out)
	r.out = r.out[n:]
	return n, nil
}

// convert converts the complete characters in r.raw and moves them to r.out.
func (r *recoder) convert() {
	r.out = nil // out may alias page, so do not append to it
	if !r.isWindows1252 {
		valid := r.validPrefix()
		r.out = append(r.out, r.raw[:valid]...)
		r.raw = r.raw[valid:]
		if !r.isWindows1252 {
			return
		}
	}
	for k, c := range r.raw {
		r.run++
		if c < utf8.RuneSelf {
			r.run = 0
		}
		if r.run >= otherCodePageRun || isMixed(r.raw[k:]) || isOtherCodePage(r.raw, k) {
			r.unknown = true
			if !r.lenient {
				r.err = ErrEncoding
				break
			}
		}
		r.out = utf8.AppendRune(r.out, charmap.Windows1252.DecodeByte(c))
	}
	r.raw = r.raw[:0]
}

// isMixed reports whether text, which is being read as Windows-1252, begins with a UTF-8 sequence such as é. That
// indicates mixed encodings, because the Windows-1252 reading, Ã©, occurs in no language.
func isMixed(text []byte) bool {
	return len(text) > 1 && (text[0] == 0xc2 || text[0] == 0xc3) && text[1]&0xc0 == 0x80
}

// isOtherCodePage reports whether text[at] is probably a letter in another code page, because in Windows-1252 it would
// be a symbol such as ³ or ¿ between two letters.
func isOtherCodePage(text []byte, at int) bool {
	isLetter := func(k int) bool {
		return k >= 0 && k < len(text) && ((text[k]|0x20 >= 'a' && text[k]|0x20 <= 'z') || text[k] >= 0xc0)
	}
	switch text[at] {
	case 0xa1, 0xa3, 0xa5, 0xaf, 0xb3, 0xb9, 0xbc, 0xbe, 0xbf:
		return isLetter(at-1) && isLetter(at+1)
	}
	return false
}

// validPrefix returns the number of bytes of r.raw that can be passed through as UTF-8. At the first non-ASCII
// character, it sets r.isUTF8 or r.isWindows1252.
func (r *recoder) validPrefix() int {
	if at := asciiPrefix(r.raw); at < len(r.raw) {
		_, size := utf8.DecodeRune(r.raw[at:])
		switch {
		case size > 1:
			r.isUTF8 = true
			return len(r.raw)
		case !utf8.FullRune(r.raw[at:]) && r.err == nil:
			return at // the rest of the character arrives with the next read
		}
		r.isWindows1252 = true
		return at
	}
	return len(r.raw)
}

// asciiPrefix returns the number of leading ASCII bytes in text.
func asciiPrefix(text []byte) int {
	const beyond = 0x8080808080808080 // the highest bit of each byte
	at := 0
	for at+8 <= len(text) && binary.LittleEndian.Uint64(text[at:])&beyond == 0 {
		at += 8
	}
	for at < len(text) && text[at] < utf8.RuneSelf {
		at++
	}
	return at
}
