package stage

// escapeByte begins an escape sequence.
const escapeByte = 0x1b

// escapeEffect is what an escape sequence does to the current line of the log.
type escapeEffect int

const (
	effectNone      escapeEffect = iota // such as a colour
	effectClear                         // erases the line, or leaves it in order to redraw it later
	effectClearRest                     // erases the line from the cursor on
)

type escapeState int

const (
	inText    escapeState = iota
	inEscape              // after ESC, until a final byte
	inControl             // after "ESC [", until a final byte
	inString              // in a window title or a hyperlink, until BEL or "ESC \"
)

// escapeParser recognises the escape sequences of ECMA-48. It reads byte by byte, because a sequence may span two writes.
type escapeParser struct {
	state    escapeState
	previous byte
}

func (e *escapeParser) isActive() bool { return e.state != inText }

// next reads one byte of a sequence. If the byte ends the sequence, next returns its effect.
func (e *escapeParser) next(c byte) escapeEffect {
	previous := e.previous
	e.previous = c
	isIntroducer := previous == escapeByte
	switch {
	case c == escapeByte:
		e.state = inEscape
	case isIntroducer && c == '[':
		e.state = inControl
	case isIntroducer && (c == ']' || c == 'P' || c == '_'):
		e.state = inString
	case e.state == inEscape && c >= '0', e.state == inString && c == '\a':
		e.state = inText
	case e.state == inControl && c >= '@':
		e.state = inText
		return controlEffect(previous, c)
	}
	return effectNone
}

// controlEffect returns the effect of the control sequence that ends with the two bytes.
func controlEffect(parameter, final byte) escapeEffect {
	switch {
	case final == 'A', final == 'K' && parameter == '2': // a nested progress bar moves the cursor up after each state
		return effectClear
	case final == 'K':
		return effectClearRest
	}
	return effectNone
}
