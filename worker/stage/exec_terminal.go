package stage

import (
	"bytes"
	"slices"
	"strings"
	"time"
	"unicode"
)

// redrawInterval is the minimum time between the logged states of a line that is redrawn, such as a progress bar.
const redrawInterval = 10 * time.Second

// outputStream is one of a command's two output streams. It logs the lines that a terminal would show. Only one goroutine writes
// to it.
type outputStream struct {
	console *console
	prefix  string // prefix of its log lines
	maxLine int    // bytes kept per line; exceeds the logged length, so that a secret that straddles the cut is still redacted

	line       []byte      // the current line, so far
	isLogged   bool        // whether the log has the line in its current state
	isReturned bool        // whether the cursor has returned to the start of the line, so that further text replaces it
	nextRedraw time.Time   // the earliest time at which a redrawn line is logged again
	isRedrawn  bool        // whether the cursor has returned since the last newline
	stall      *time.Timer // calls logStalledLine; nil until a line is redrawn
	escape     escapeParser
}

// Write implements io.Writer, and never fails. Once the allowance is used up, it processes only the last lines of b.
func (p *outputStream) Write(b []byte) (int, error) {
	p.console.mu.Lock()
	defer p.console.mu.Unlock()
	n := len(b)
	skipped := false
	p.console.refill()
	for len(b) > 0 {
		if !skipped && !p.console.hasAllowance() {
			b = p.skipOmitted(b)
			skipped = true
			continue
		}
		b = b[p.consume(b):]
	}
	p.console.flush()
	p.watchForStall()
	return n, nil
}

// watchForStall restarts the timer for a redrawn line, or stops it if the log is up to date.
func (p *outputStream) watchForStall() {
	if p.stall != nil {
		p.stall.Stop()
	}
	if p.isRedrawn && !p.isLogged {
		p.stall = time.AfterFunc(redrawInterval, p.logStalledLine)
	}
}

// logStalledLine logs a progress bar that has stopped moving, which says where a command hangs.
func (p *outputStream) logStalledLine() {
	p.console.mu.Lock()
	defer p.console.mu.Unlock()
	p.console.refill()
	if p.isRedrawn {
		p.logRedrawnLine()
	}
	p.console.flush()
}

// consume processes the text or the control byte at the start of b, and returns its length.
func (p *outputStream) consume(b []byte) int {
	switch {
	case b[0] == '\n':
		p.endLine()
	case b[0] == '\r':
		p.returnCursor()
	case b[0] == escapeByte || p.escape.isActive():
		p.apply(p.escape.next(b[0]))
	default:
		end := slices.IndexFunc(b, func(c byte) bool { return c <= escapeByte && (c == '\n' || c == '\r' || c == escapeByte) })
		if end < 0 {
			end = len(b)
		}
		p.appendText(b[:end])
		return end
	}
	return 1
}

// apply carries out an escape sequence.
func (p *outputStream) apply(effect escapeEffect) {
	if effect == effectClear || (effect == effectClearRest && p.isReturned) {
		p.returnCursor()
		p.line = p.line[:0]
	}
}

// skipOmitted counts all but the last keptLines lines of b as dropped, and returns the rest of b.
func (p *outputStream) skipOmitted(b []byte) []byte {
	from := len(b)
	for range keptLines + 1 {
		from = bytes.LastIndexByte(b[:from], '\n')
		if from < 0 {
			return b
		}
	}
	p.console.omitted += bytes.Count(b[:from+1], []byte{'\n'})
	p.startLine()
	return b[from+1:]
}

// appendText appends to the current line, up to maxLine bytes. After a carriage return, it replaces the whole line, because a
// partly overwritten secret could not be redacted.
func (p *outputStream) appendText(b []byte) {
	if p.isReturned {
		p.startLine()
	}
	p.isLogged = false
	p.line = append(p.line, b[:min(len(b), p.maxLine-len(p.line))]...)
}

// returnCursor moves the cursor to the start of the line.
func (p *outputStream) returnCursor() {
	p.isReturned = true
	p.isRedrawn = true
	p.logRedrawnLine()
}

// logRedrawnLine logs the current line once in every redrawInterval.
func (p *outputStream) logRedrawnLine() {
	now := p.console.refilled
	if !now.Before(p.nextRedraw) && p.logLine() {
		p.nextRedraw = now.Add(redrawInterval)
	}
}

// endLine logs the final state of the current line.
func (p *outputStream) endLine() {
	p.logLine()
	p.startLine()
	p.isRedrawn = false
}

func (p *outputStream) startLine() {
	p.line = p.line[:0]
	p.isLogged = false
	p.isReturned = false
	p.escape = escapeParser{} // an unfinished sequence must not hide the following lines
}

// logLine logs the current line, unless it is blank or already logged. It reports whether it did.
func (p *outputStream) logLine() bool {
	if p.isLogged {
		return false
	}
	text := redactSecrets(p.line, p.console.secrets, maxLine)
	line := strings.TrimRightFunc(legibleText(text), unicode.IsSpace)
	if line == "" {
		return false
	}
	if len(p.line) > maxLine {
		line += "…"
	}
	p.console.add(p.prefix + line)
	p.isLogged = true
	return true
}

// legibleText replaces bytes that are not UTF-8, and removes control characters, which could move a
// terminal's cursor.
func legibleText(b []byte) string {
	return strings.Map(func(r rune) rune {
		if r != '\t' && unicode.IsControl(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(string(b), "\uFFFD"))
}
