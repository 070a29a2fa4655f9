// Package literal classifies the bytes of a cell and parses numbers. Its fast paths do not allocate.
package literal

import (
	"encoding/binary"
	"strings"
)

// Most values are plain numbers or words such as p1234, and need no normalisation. A single pass over their bytes lets
// callers skip the more expensive rules.

// ByteKinds is a set of byte classes.
type ByteKinds uint8

// The kinds of bytes, and the sets of them that occur in words and in numbers.
const (
	DigitByte  ByteKinds = 1 << iota
	FloatByte            // e, E or -, which occur in both words and numbers
	letterByte           // any other ASCII letter, or _
	markByte             // . or +
	otherByte

	WordBytes   = DigitByte | FloatByte | letterByte
	NumberBytes = DigitByte | FloatByte | markByte
)

// kindOfByte maps each byte to its kind.
var kindOfByte = func() (kinds [256]ByteKinds) { //nolint:gochecknoglobals // made once, then only read
	for c := range kinds {
		switch {
		case '0' <= c && c <= '9':
			kinds[c] = DigitByte
		case c == 'e', c == 'E', c == '-':
			kinds[c] = FloatByte
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', c == '_':
			kinds[c] = letterByte
		case c == '.', c == '+':
			kinds[c] = markByte
		default:
			kinds[c] = otherByte
		}
	}
	return kinds
}()

// KindsOf returns the kinds of bytes that occur in text.
func KindsOf(text string) (kinds ByteKinds) {
	for k := range len(text) {
		kinds |= kindOfByte[text[k]]
	}
	return kinds
}

// Within reports whether k is a subset of set.
func (k ByteKinds) Within(set ByteKinds) bool { return k&^set == 0 }

// IsWord reports whether k describes a plain word: a text of letters, digits, _ and - that cannot be a float, or the
// empty text. value.Name and value.ID leave such a text unchanged, and it is valid in every field.
func (k ByteKinds) IsWord() bool {
	// The bytes e, E and - may be part of a float such as 1e5, unless another letter occurs too.
	return k.Within(WordBytes) && (k&FloatByte == 0 || k&letterByte != 0)
}

// IsWhole reports whether a text consists of one or more digits.
func IsWhole(text string) bool { return KindsOf(text) == DigitByte }

// HasOnlyDigits reports whether text contains only digits. It checks eight bytes at a time, so it suits long inputs.
func HasOnlyDigits(text []byte) bool {
	const (
		ones        = 0x0101010101010101 // multiplying by it repeats a byte eight times
		zeroDigits  = ones * '0'
		sixes       = ones * 6
		highNibbles = ones * 0xf0
	)
	for ; len(text) >= 8; text = text[8:] {
		// The XOR maps the digits to 0 to 9. Only these values are below 16 both before and after adding 6.
		values := binary.LittleEndian.Uint64(text) ^ zeroDigits
		if (values|(values+sixes))&highNibbles != 0 {
			return false
		}
	}
	return KindsOf(string(text)).Within(DigitByte)
}

// IsPrintable reports whether text contains only printable ASCII characters, and no two consecutive spaces.
func IsPrintable(text string) bool { return IsPrintableASCII(text) && !strings.Contains(text, "  ") }

// IsPrintableASCII is like IsPrintable, but allows consecutive spaces.
func IsPrintableASCII(text string) bool {
	const (
		ones     = 0x0101010101010101 // multiplying by it repeats a byte eight times
		spaces   = ones * ' '
		highBits = ones * 0x80
	)
	rest := text
	for ; len(rest) >= 8; rest = rest[8:] {
		// Check eight bytes at once. A high bit is set in word if a byte is not ASCII, in word-spaces if a byte is below
		// a space, and in word+ones if a byte is DEL.
		word := binary.LittleEndian.Uint64([]byte(rest[:8]))
		if (word|(word-spaces)|(word+ones))&highBits != 0 {
			return false
		}
	}
	for k := range len(rest) {
		if rest[k] < ' ' || rest[k] > '~' {
			return false
		}
	}
	return true
}

// IsName reports whether a printable text (see IsPrintable) is a whole number, or a name such as p12, "Adding
// fractions", a UUID or an email address. A name contains an underscore or a letter other than e and E, so it cannot be
// a number. It begins and ends with a letter, a digit or an underscore, and may also end with a hyphen. Like a word, it
// needs no normalisation and is valid in every field.
func IsName(text string) bool {
	var kinds ByteKinds
	for k := range len(text) {
		kinds |= kindOfByte[text[k]]
		if kinds&letterByte != 0 {
			first, last := text[0], text[len(text)-1]
			return first != '-' && (kindOfByte[first] | kindOfByte[last]).Within(WordBytes)
		}
	}
	return kinds == DigitByte
}

// WholeNumber parses a string of at most 18 digits, which always fits in an int64.
func WholeNumber(text string) (v int64, ok bool) {
	const maxDigits = 18
	for k := range len(text) {
		digit := text[k] - '0' // a byte below '0' wraps around to a large value
		if digit > 9 {
			return 0, false
		}
		v = 10*v + int64(digit)
	}
	return v, text != "" && len(text) <= maxDigits
}
