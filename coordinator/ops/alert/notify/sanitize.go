package notify

import (
	"context"
	"strings"
	"unicode"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/ops/alert"
)

// sanitizer removes control characters from notices. Users choose the names in a notice, and a line break or a
// bidirectional override in a name could forge a header or a line of text.
type sanitizer struct{ Receiver }

func (s sanitizer) Send(ctx context.Context, n alert.Notice) error {
	a := &n.Alert
	a.Text = privacy.CutConsoleOutput(a.Text) // an old release may have stored the alert
	for _, text := range []*string{&a.Rule, &a.Text, &a.By, &a.Note} {
		*text = sanitizeText(*text)
	}
	labels := map[string]string{}
	for name, value := range a.Labels {
		labels[name] = sanitizeText(value)
	}
	a.Labels = labels
	a.Notified = sanitizeKeys(a.Notified)
	a.Refused = sanitizeKeys(a.Refused)
	return s.Receiver.Send(ctx, n)
}

// sanitizeKeys returns a copy of times by alert.Destination. It omits single recipients, so that other receivers do not
// learn their addresses.
func sanitizeKeys(times map[string]int64) map[string]int64 {
	clean := map[string]int64{}
	for destination, at := range times {
		if !strings.Contains(destination, " ") {
			clean[sanitizeText(destination)] = at
		}
	}
	return clean
}

// sanitizeText replaces control characters and line separators with spaces, and removes invisible formatting characters.
// It keeps the zero-width joiner and non-joiner, which Persian, Indic scripts and emoji need. The result is valid UTF-8.
func sanitizeText(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp):
			return ' '
		case unicode.Is(unicode.Cf, r) && !unicode.Is(unicode.Join_Control, r):
			return -1
		}
		return r
	}, text)
}
