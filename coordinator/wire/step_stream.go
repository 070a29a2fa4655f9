package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// A step stream is a connection to a replica that carries one step after another, without the cost of HTTP.
//
// A replica offers streams by setting HeaderStepStream to StepProtocol in its responses to POST /v1/step. A gateway then
// sends GET /v1/step with "Upgrade: StepProtocol". After status 101, it sends a frame with a binary StepRequest, and
// waits for a frame with the status and the body that POST /v1/step would have returned.
const (
	HeaderStepStream = "Cohort-Step-Stream"
	StepProtocol     = "cohort-step/1"
	MaxStreamedStep  = 1 << 20 // size in bytes up to which replicas of every release accept a request's payload
	// MaxLongStep is the maximum size of a request's payload in bytes; larger steps use POST. A replica that accepts only
	// MaxStreamedStep closes the stream, and the gateway then uses POST too.
	MaxLongStep = 8 << 20
)

// FrameHeaderSize is the size of a frame's header: the length of the payload (4 bytes) and an HTTP status (2 bytes, 0 in
// a request), both big-endian.
const FrameHeaderSize = 6

// ErrFrameTooLong means that a frame's payload exceeds the reader's limit.
var ErrFrameTooLong = errors.New("a frame of the step stream is too long")

// WriteFrame fills in the first FrameHeaderSize bytes of frame, which the payload follows, and writes the frame.
func WriteFrame(w io.Writer, status int, frame []byte) error {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-FrameHeaderSize))
	binary.BigEndian.PutUint16(frame[4:], uint16(status))
	_, err := w.Write(frame)
	return err
}

// PeekFrameSize waits for a frame, and returns the size of its payload without consuming the frame.
func PeekFrameSize(r *bufio.Reader) (int64, error) {
	header, err := r.Peek(FrameHeaderSize)
	if err != nil {
		return 0, err
	}
	return int64(binary.BigEndian.Uint32(header)), nil
}

// ReadFrame reads a frame whose payload has at most limit bytes.
func ReadFrame(r io.Reader, limit int64) (status int, payload []byte, err error) {
	var header [FrameHeaderSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, nil, err
	}
	size := int64(binary.BigEndian.Uint32(header[:]))
	if size > limit {
		return 0, nil, ErrFrameTooLong
	}
	for err == nil && int64(len(payload)) < size { // the memory grows with the data, whatever the header claims
		have := len(payload)
		n := int(min(size-int64(len(payload)), MaxStreamedStep))
		payload = slices.Grow(payload, n)[:have+n]
		_, err = io.ReadFull(r, payload[have:])
	}
	return int(binary.BigEndian.Uint16(header[4:])), payload, err
}

// AppendStep appends the binary form of a request. Numbers are varints, and texts and lists have a length prefix. A new
// field goes at the end, where older replicas ignore it. ParseStep must accept its absence, for older gateways.
func AppendStep(b []byte, q *StepRequest) []byte {
	b = appendFlags(b, q.Planned, q.Brief, q.OmitP, q.OmitNext, q.Uncorrected, q.AlsoUncorrected, q.Masteries != nil, len(q.Unfinished) > 0, q.Skip > 0)
	b = appendNumbers(b, q.From, q.Recall, uint64(q.At))
	b = appendTexts(b, q.Student, q.Overused, q.Seed, q.Learned)
	b = appendNumbers(b, uint64(len(q.Attempts)))
	for k := range q.Attempts {
		a := &q.Attempts[k]
		b = appendFlags(b, a.Correct, a.Simultaneous, a.Retry)
		b = appendTexts(appendNumbers(b, uint64(a.Elapsed), uint64(a.Answered)), a.Skill, a.Item)
	}
	b = appendNumbers(b, uint64(len(q.Ask)))
	for _, question := range q.Ask {
		b = appendTexts(b, question.Skill, question.Item)
	}
	b = appendTexts(appendNumbers(b, uint64(len(q.Masteries))), q.Masteries...)
	if len(q.Unfinished) > 0 {
		b = appendTexts(appendNumbers(b, uint64(len(q.Unfinished))), q.Unfinished...)
	}
	if q.Skip > 0 {
		b = appendNumbers(b, q.Skip)
	}
	return b
}

// ParseStep is the inverse of AppendStep. The result shares no memory with b. The names of skills and items share one copy
// of b, so a caller should clone the names that it keeps.
func ParseStep(b []byte) (q StepRequest, err error) {
	r := stepReader{rest: b, whole: string(b)}
	var hasMasteries, hasUnfinished, hasSkip bool
	r.flags(&q.Planned, &q.Brief, &q.OmitP, &q.OmitNext, &q.Uncorrected, &q.AlsoUncorrected, &hasMasteries, &hasUnfinished, &hasSkip)
	q.From = r.number()
	q.Recall = r.number()
	q.At = int64(r.number())
	q.Student = strings.Clone(r.text())
	q.Overused = r.text()
	q.Seed = r.text()
	q.Learned = strings.Clone(r.text())
	q.Attempts = make([]StepAttempt, r.length(5))
	for k := range q.Attempts {
		a := &q.Attempts[k]
		r.flags(&a.Correct, &a.Simultaneous, &a.Retry)
		a.Elapsed = int64(r.number())
		a.Answered = int64(r.number())
		a.Skill = r.text()
		a.Item = r.text()
	}
	q.Ask = make([]Question, r.length(2))
	for k := range q.Ask {
		q.Ask[k] = Question{Skill: r.text(), Item: r.text()}
	}
	if n := r.length(1); hasMasteries {
		q.Masteries = make([]string, n)
	}
	for k := range q.Masteries {
		q.Masteries[k] = r.text()
	}
	if hasUnfinished {
		for range r.length(1) {
			q.Unfinished = append(q.Unfinished, r.text())
		}
	}
	if hasSkip {
		q.Skip = r.number()
	}
	return q, r.err
}

func appendFlags(b []byte, flags ...bool) []byte {
	bits := uint64(0)
	for k, isSet := range flags {
		if isSet {
			bits |= 1 << k
		}
	}
	return binary.AppendUvarint(b, bits)
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		if !utf8.ValidString(text) {
			text = string([]rune(text)) // replace invalid bytes as encoding/json does, so that both forms name the same skill
		}
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

var errTruncatedStep = errors.New("it is truncated")

// stepReader decodes a binary StepRequest. After an error, it returns zero values.
type stepReader struct {
	whole string // a copy of the request, which ends with rest
	rest  []byte
	err   error
}

func (r *stepReader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.rest = nil
		r.err = errTruncatedStep
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *stepReader) flags(flags ...*bool) {
	bits := r.number()
	for k, flag := range flags {
		*flag = bits&(1<<k) != 0
	}
}

// length reads the length of a list whose elements have at least minBytes each.
func (r *stepReader) length(minBytes int) int {
	n := r.number()
	if n > uint64(len(r.rest)/minBytes) {
		r.rest = nil
		r.err = errTruncatedStep
		return 0
	}
	return int(n)
}

func (r *stepReader) text() (text string) {
	n := r.length(1)
	text = r.whole[len(r.whole)-len(r.rest):][:n]
	r.rest = r.rest[n:]
	return text
}
