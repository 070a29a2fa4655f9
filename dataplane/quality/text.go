package quality

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"cohort/dataplane/support/reword"
)

// maxLineWidth is the maximum line length, in characters.
const maxLineWidth = 80

// WriteText writes a report as text, wrapped at 80 characters. Words that are too long for a line are not broken.
func (r *Report) WriteText(w io.Writer) error {
	p := &textWriter{w: bufio.NewWriter(w)}
	verdict := "passed"
	if !r.OK {
		verdict = "failed"
	}
	p.paragraph("", "", fmt.Sprintf("%s, validated for %s: %s", r.Name, formatTimestamp(r.At*millisecond), verdict))
	p.paragraph("  ", "  ", fmt.Sprintf("%s read, %s kept, %s quarantined", plural(r.Rows.Rows, "row"), plural(r.Events, "event"), groupDigits(r.QuarantinedEvents())))
	for _, s := range r.Rows.Skipped {
		p.paragraph("  ", "    ", s.String())
	}
	p.paragraph("  ", "  ", fmt.Sprintf("%s, %s, %s of the answers right", plural(r.Students, "student"), plural(r.Skills, "skill"), formatPercent(ratioOf(r.Right, r.Events))))
	p.paragraph("  ", "  ", "times: "+r.Clock.Why)
	for _, g := range r.Gates {
		p.paragraph(fmt.Sprintf("  %-6s ", g.Status.mark()), "         ", g.Text)
		for _, l := range g.Lines {
			p.paragraph("           ", "             ", l)
		}
	}
	if d := r.Drift; d != nil && d.Compared != "" {
		p.paragraph("  ", "    ", fmt.Sprintf("drift compares %s; thresholds from %d bootstrap samples of students, seed %d", d.Compared, d.Replicates, d.Seed))
	}
	if err := p.w.Flush(); err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return nil
}

// mark returns a short form of a status, at most six characters long.
func (s Status) mark() string {
	switch s {
	case Passed:
		return "ok"
	case Failed:
		return "FAILED"
	case Noted:
		return "note"
	case Warned:
		return "WARN"
	case Off:
		return "off"
	case NotApplicable:
	}
	return "n/a"
}

// textWriter writes text with line breaks. If a write fails, Flush returns the error.
type textWriter struct{ w *bufio.Writer }

// paragraph writes wrapped text. first is the indent of the first line, and next is the indent of the other lines.
func (p *textWriter) paragraph(first, next, text string) {
	out := first
	empty := true
	for word := range strings.FieldsSeq(strings.Map(printableRune, reword.Stored(text))) {
		if !empty && utf8.RuneCountInString(out)+1+utf8.RuneCountInString(word) > maxLineWidth {
			p.writeLine(out)
			out = next
			empty = true
		}
		if !empty {
			out += " "
		}
		out += word
		empty = false
	}
	p.writeLine(out)
}

func (p *textWriter) writeLine(s string) {
	_, _ = p.w.WriteString(strings.TrimRight(s, " ")) // Flush returns the error
	_ = p.w.WriteByte('\n')
}

// printableRune replaces a control character with a space. Column and skill names may contain control characters, which
// could move the terminal's cursor.
func printableRune(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}
