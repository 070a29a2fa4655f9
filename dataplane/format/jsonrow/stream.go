package jsonrow

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"cohort/dataplane"
	"cohort/dataplane/format/jsonscan"
)

// ErrMalformed means that the brackets, colons and commas around the rows of a JSON text are wrong.
var ErrMalformed = errors.New("the JSON is not well formed")

// Stream traverses a JSON text of any size in bounded memory. It checks only the brackets, colons and commas between
// values, so the caller must validate the values themselves. Unlike json.Decoder, it accepts the NaN that Python
// writes, and can skip a large value without storing it.
type Stream struct {
	In   *bufio.Reader
	text []byte // text of the last value
}

// peek skips white space and returns the next byte. At the end of the text it returns io.ErrUnexpectedEOF.
func (s *Stream) peek() (byte, error) {
	for {
		c, err := s.In.ReadByte()
		if err != nil {
			return 0, unexpected(err)
		}
		if !isJSONSpace(c) {
			return c, s.In.UnreadByte()
		}
	}
}

func isJSONSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' }

func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// AtEnd skips white space and reports whether the text ends there.
func (s *Stream) AtEnd() (bool, error) {
	for {
		c, err := s.In.ReadByte()
		switch {
		case errors.Is(err, io.EOF):
			return true, nil
		case err != nil:
			return false, err
		case !isJSONSpace(c):
			return false, s.In.UnreadByte()
		}
	}
}

// Expect consumes the next byte, which must be c.
func (s *Stream) Expect(c byte) error {
	next, err := s.peek()
	if err != nil {
		return err
	}
	if next != c {
		return fmt.Errorf("%w: expected %q", ErrMalformed, c)
	}
	_, err = s.In.Discard(1)
	return err
}

// Value returns the next value, which is valid until the next call. A value longer than dataplane.MaxLine is truncated
// to MaxLine+1 bytes.
func (s *Stream) Value() ([]byte, error) {
	if _, err := s.peek(); err != nil {
		return nil, err
	}
	s.text = s.text[:0]
	for scanner, ended := (valueScanner{}), false; !ended; {
		if _, err := s.In.Peek(1); err != nil {
			return nil, unexpected(err)
		}
		buffered, _ := s.In.Peek(s.In.Buffered()) // cannot fail
		var n int
		n, ended = scanner.scan(buffered)
		s.text = append(s.text, buffered[:min(n, dataplane.MaxLine+1-len(s.text))]...)
		_, _ = s.In.Discard(n) // cannot fail
	}
	if len(s.text) == 0 {
		return nil, fmt.Errorf("%w: expected a value", ErrMalformed)
	}
	return s.text, nil
}

// valueScanner finds the end of a value that arrives in pieces.
type valueScanner struct {
	depth             int
	inString, escaped bool
}

// scan returns how many bytes of a piece belong to the value, and whether it ends there.
func (v *valueScanner) scan(piece []byte) (n int, ended bool) {
	for k, c := range piece {
		switch {
		case v.escaped:
			v.escaped = false
		case v.inString:
			v.escaped = c == '\\'
			v.inString = c != '"'
			if !v.inString && v.depth == 0 {
				return k + 1, true
			}
		case c == '"':
			v.inString = true
		case c == '{', c == '[':
			v.depth++
		case v.depth == 0 && (c == ',' || c == '}' || c == ']' || isJSONSpace(c)):
			return k, true
		case c == '}', c == ']':
			v.depth--
			if v.depth == 0 {
				return k + 1, true
			}
		}
	}
	return len(piece), false
}

// Each reads a list or an object with the given brackets. It calls visit at the start of each element or member, and
// visit must consume it.
func (s *Stream) Each(opening, closing byte, visit func() error) error {
	if err := s.Expect(opening); err != nil {
		return err
	}
	for first := true; ; first = false {
		c, err := s.peek()
		switch {
		case err == nil && c == closing:
			return s.Expect(closing)
		case err == nil && !first:
			err = s.Expect(',')
		}
		if err == nil {
			err = visit()
		}
		if err != nil {
			return err
		}
	}
}

// Elements reads the next value, which must be a list, and calls visit with each element.
func (s *Stream) Elements(visit func(element []byte) error) error {
	return s.Each('[', ']', func() error {
		element, err := s.Value()
		if err != nil {
			return err
		}
		return visit(element)
	})
}

// Lists reads the next value, and calls visit at the start of each list that is not nested in another list. path holds
// the keys that lead to the list, each followed by a dot. visit must consume the list.
func (s *Stream) Lists(path string, visit func(path string) error) error {
	const maxPathBytes = 1000 // this also limits the recursion depth
	c, err := s.peek()
	switch {
	case err != nil:
		return err
	case c == '[':
		return visit(path)
	case c != '{' || len(path) > maxPathBytes:
		_, err = s.Value()
		return err
	}
	return s.Each('{', '}', func() error {
		key, err := s.Value()
		if err != nil {
			return err
		}
		if key[0] != '"' || len(key) > dataplane.MaxLine {
			return fmt.Errorf("%w: expected a key", ErrMalformed)
		}
		inner := path + string(jsonscan.Text(key)) + "."
		if err := s.Expect(':'); err != nil {
			return err
		}
		return s.Lists(inner, visit)
	})
}
