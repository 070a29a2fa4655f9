package value

import (
	"encoding/hex"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// All sources format typed values with these helpers, so that the same row gives the same event from every kind of
// source.

// ListSeparator separates the skills of an answer when the source stores them as a list.
const ListSeparator = "\x1f"

// SecondsPerDay converts dates that are stored as numbers of days.
const SecondsPerDay = 24 * 60 * 60

// AppendTime appends a time as RFC 3339 in UTC, with microseconds.
func AppendTime(buf []byte, t time.Time) []byte {
	return t.UTC().Truncate(time.Microsecond).AppendFormat(buf, time.RFC3339Nano) // several times as fast as another layout
}

// AppendLocalTime appends a wall-clock time as RFC 3339 without a zone. The UTC fields of t hold the wall-clock time.
// The mapper interprets the result in data.columns.time_zone.
func AppendLocalTime(buf []byte, t time.Time) []byte {
	buf = AppendTime(buf, t)
	return buf[:len(buf)-len("Z")]
}

// AppendFloat appends the shortest decimal number that gives the same value, without an exponent.
func AppendFloat(buf []byte, v float64, bits int) []byte {
	return strconv.AppendFloat(buf, v+0, 'f', -1, bits) // adding 0 turns −0 into 0
}

// AppendUUID appends 16 bytes in the usual form of a UUID.
func AppendUUID(buf, raw []byte) []byte {
	start := 0
	for _, end := range [...]int{4, 6, 8, 10, 16} { // the end of each group of bytes
		if end > len(raw) {
			break
		}
		if start > 0 {
			buf = append(buf, '-')
		}
		buf = hex.AppendEncode(buf, raw[start:end])
		start = end
	}
	return buf
}

// maxLineBytes is the maximum number of bytes that OneLine keeps.
const maxLineBytes = 200

// OneLine collapses text into a single line of limited length, for use in a message.
func OneLine(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxLineBytes {
		text = strings.ToValidUTF8(text[:maxLineBytes], "") + "…"
	}
	return strings.ToValidUTF8(text, string(utf8.RuneError))
}
