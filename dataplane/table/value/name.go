package value

import (
	"encoding/binary"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Name returns the normal form of a skill or item name, so that names that look the same are equal. It trims
// whitespace, replaces each run of whitespace with one space, and removes invisible characters. It also applies Unicode
// NFC, so é equals e followed by a combining accent.
func Name(s string) string {
	s = strings.TrimSpace(s)
	if isPlainName(s) {
		return s
	}
	if utf8.ValidString(s) {
		s = visibleText(s)
	}
	return norm.NFC.String(s)
}

// isGraphicASCII reports whether each of eight bytes is ASCII and above the space. The subtraction sets the high bit of a
// lower byte.
func isGraphicASCII(bytes uint64) bool {
	const eachByte = 0x0101010101010101
	return (bytes|(bytes-'!'*eachByte))&(0x80*eachByte) == 0
}

// isPlainName reports whether a trimmed string is ASCII with only single spaces. Such a name is already in normal form.
func isPlainName(s string) bool {
	for len(s) >= 8 && isGraphicASCII(binary.LittleEndian.Uint64([]byte(s[:8]))) {
		s = s[8:]
	}
	for k := range len(s) {
		// s is trimmed, so s[k+1] exists after a space.
		c := s[k]
		if c >= utf8.RuneSelf || ('\t' <= c && c <= '\r') || (c == ' ' && s[k+1] == ' ') {
			return false
		}
	}
	return true
}

// Zero-width characters that separate letters which would otherwise be joined, or join letters which would not.
const (
	nonJoiner = '\u200c'
	joiner    = '\u200d'
)

// visibleText removes invisible characters from valid UTF-8, and replaces each run of whitespace with one space. It
// keeps joiners where they affect rendering, as in Persian, Hindi and emoji.
func visibleText(s string) string {
	var out strings.Builder
	out.Grow(len(s))
	lastBase := ' ' // the last base character, ignoring accents
	// A space or a non-joiner is written only if a visible character follows.
	pendingSpace := false
	pendingNonJoiner := false
	for _, r := range s {
		switch {
		case unicode.IsSpace(r):
			pendingSpace = out.Len() > 0 // drop leading spaces
			pendingNonJoiner = false
			lastBase = ' '
			continue
		case isInvisible(r):
			continue
		case r == nonJoiner:
			if isJoined(lastBase) {
				pendingNonJoiner = true
			}
			continue
		case r == joiner && !isJoined(lastBase):
			continue
		}

		if pendingSpace {
			out.WriteByte(' ')
		}
		if pendingNonJoiner {
			out.WriteRune(nonJoiner)
		}
		out.WriteRune(r)
		pendingSpace = false
		pendingNonJoiner = false
		if !unicode.Is(unicode.Inherited, r) {
			lastBase = r
		}
	}
	return out.String()
}

// isInvisible reports whether r is never rendered. This covers soft hyphens, zero-width spaces, byte-order marks and
// text direction marks.
func isInvisible(r rune) bool {
	switch r {
	case '\u00ad', '\u061c', '\u200b', '\u200e', '\u200f', '\ufeff':
		return true
	}
	return ('\u202a' <= r && r <= '\u202e') || ('\u2060' <= r && r <= '\u206f')
}

// isJoined reports whether a joiner after letter can affect rendering. It cannot in scripts whose letters have only one
// form.
func isJoined(letter rune) bool {
	const latinEnd = 0x250
	return letter >= latinEnd && !unicode.In(letter, unicode.Latin, unicode.Greek, unicode.Cyrillic,
		unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Hebrew)
}
