package value

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Name returns the normal form of the name of a skill or an item, so that names which look the same are the same
// text. It has no space around it and one space between words, whatever kind of space was written, no characters that
// nobody sees, and is in Unicode NFC: é is the same text as e followed by a combining accent.
func Name(s string) string {
	if s = strings.TrimSpace(s); isPlainName(s) {
		return s
	}
	if utf8.ValidString(s) {
		s = visibleText(s)
	}
	return norm.NFC.String(s)
}

// isPlainName reports whether a text without space around it is ASCII, with single spaces. Such a name is its own
// normal form.
func isPlainName(s string) bool {
	for k := range len(s) {
		switch c := s[k]; {
		case c >= utf8.RuneSelf, '\t' <= c && c <= '\r', c == ' ' && s[k+1] == ' ': // the last byte is no space
			return false
		}
	}
	return true
}

// nonJoiner keeps letters apart that would be joined.
const nonJoiner = "\u200c"

// visibleText returns a text in UTF-8 without the characters that nobody sees, and with one plain space for each run of spaces.
// Joiners stay where they change what is seen, as in Persian, Hindi and emoji.
func visibleText(s string) string {
	var out strings.Builder
	out.Grow(len(s))
	letter := ' '            // the last one without its accents
	space, hold := false, "" // what is written before the next character
	for _, r := range s {
		switch {
		case unicode.IsSpace(r):
			space, hold, letter = out.Len() > 0, "", ' '
			continue
		case isInvisible(r):
			continue
		case r == '\u200c':
			if isJoined(letter) {
				hold = nonJoiner // it shows only between two letters
			}
			continue
		case r == '\u200d' && !isJoined(letter):
			continue
		}
		if space {
			out.WriteByte(' ')
		}
		out.WriteString(hold)
		out.WriteRune(r)
		if space, hold = false, ""; !unicode.Is(unicode.Inherited, r) {
			letter = r
		}
	}
	return out.String()
}

// isInvisible reports whether a character is never seen: soft hyphens, spaces without width, byte-order marks, and
// marks for the direction of writing.
func isInvisible(r rune) bool {
	switch r {
	case '\u00ad', '\u061c', '\u200b', '\u200e', '\u200f', '\ufeff':
		return true
	}
	return '\u202a' <= r && r <= '\u202e' || '\u2060' <= r && r <= '\u206f'
}

// isJoined reports whether a joiner after a letter can change what is seen. It can't in scripts whose letters have one
// form each.
func isJoined(letter rune) bool {
	const latinEnd = 0x250
	return letter >= latinEnd && !unicode.In(letter, unicode.Latin, unicode.Greek, unicode.Cyrillic,
		unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Hebrew)
}
