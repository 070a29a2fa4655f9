// Package phrase defines the messages that cohort both writes and recognizes. Code should decide by codes and types, but these
// messages are stored, or sent by other nodes, without a code. The writer and the reader of each message use one definition.
//
// Stored messages enter hashes, and old results keep their wording, so the tests pin every text. Package reword changes
// the wording for display.
package phrase

import (
	"fmt"
	"regexp"
	"strings"
)

// Template is a message with the verbs %s, %q and %d. When a text is matched, a verb stands for any text.
type Template string

// verbLen is the length of a verb in bytes.
const verbLen = 2

// Format returns the message for the arguments.
func (t Template) Format(args ...any) string { return fmt.Sprintf(string(t), args...) }

// Matches reports whether the whole text is the message.
func (t Template) Matches(text string) bool {
	last := strings.LastIndexByte(string(t), '%')
	if last < 0 {
		return text == string(t)
	}
	start, ok := strings.CutSuffix(text, string(t[last+verbLen:]))
	return ok && t[:last].Starts(start)
}

// Starts reports whether text begins with the message.
func (t Template) Starts(text string) bool {
	fixed, rest := t.cutVerb()
	text, ok := strings.CutPrefix(text, fixed)
	return ok && rest.OccursIn(text)
}

// OccursIn reports whether text contains the message.
func (t Template) OccursIn(text string) bool {
	for t != "" {
		fixed, rest := t.cutVerb()
		_, after, found := strings.Cut(text, fixed)
		if !found {
			return false
		}
		t, text = rest, after
	}
	return true
}

// Pattern returns a regular expression for the message. It takes one regular expression for each verb.
func (t Template) Pattern(args ...string) string {
	var pattern strings.Builder
	for _, arg := range args {
		fixed, rest := t.cutVerb()
		pattern.WriteString(regexp.QuoteMeta(fixed) + arg)
		t = rest
	}
	return pattern.String() + regexp.QuoteMeta(string(t))
}

// cutVerb returns the text before the first verb, and the template after it.
func (t Template) cutVerb() (fixed string, rest Template) {
	at := strings.IndexByte(string(t), '%')
	if at < 0 {
		return string(t), ""
	}
	return string(t[:at]), t[at+verbLen:]
}
