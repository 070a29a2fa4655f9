package quality

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
)

// sampleJSON is the JSON form of a Sample. Students is the concatenation of the packed students. Each student is an
// 8-byte little-endian hash followed by unsigned varints: the number of cells, and then each cell's day, skill, number
// of answers and number of correct answers. Day and skill are stored as differences from the previous cell. The first
// day is relative to wholeDay, and the first skill of each day is relative to 0.
type sampleJSON struct {
	Of       int64  `json:"of"`
	Size     int    `json:"size"`
	Students []byte `json:"students"`
}

// MarshalJSON implements json.Marshaler.
func (s Sample) MarshalJSON() ([]byte, error) {
	out := sampleJSON{Of: s.Of, Size: len(s.Students), Students: []byte{}}
	for _, v := range s.Students {
		out.Students = v.pack(out.Students)
	}
	return json.Marshal(out)
}

// pack appends a student to b.
func (v *student) pack(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, v.hash)
	b = binary.AppendUvarint(b, uint64(len(v.cells)))
	last := cell{day: wholeDay}
	for _, c := range v.cells {
		if c.day != last.day {
			last.skill = 0
		}
		for _, n := range [...]uint32{uint32(c.day - last.day), c.skill - last.skill, c.n, c.right} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		last = c
	}
	return b
}

// UnmarshalJSON implements json.Unmarshaler. It accepts only what MarshalJSON writes.
func (s *Sample) UnmarshalJSON(text []byte) error {
	var in sampleJSON
	if err := json.Unmarshal(text, &in); err != nil {
		return err
	}
	if in.Size < 0 || in.Size > maxSample || in.Of < 0 {
		return fmt.Errorf("a sample of %d students out of %d is not valid", in.Size, in.Of)
	}
	*s = Sample{Of: in.Of}
	u := unpacker{b: in.Students}
	for k := range in.Size {
		v := u.student()
		if u.err == nil && k > 0 && v.hash <= s.Students[k-1].hash {
			u.err = errors.New("students are out of order")
		}
		if u.err != nil {
			return fmt.Errorf("decode student %d of a sample: %w", k, u.err)
		}
		s.Students = append(s.Students, v)
	}
	if len(u.b) != 0 {
		return fmt.Errorf("%d unexpected bytes follow a sample", len(u.b))
	}
	return nil
}

// unpacker reads packed students. After the first error it reads nothing more.
type unpacker struct {
	b   []byte
	err error
}

var errTruncated = errors.New("the encoded sample is truncated")

// student reads a student, and checks that the cells are valid and in order.
func (u *unpacker) student() (v student) {
	if len(u.b) < 8 {
		u.err = errTruncated
		return v
	}
	v.hash = binary.LittleEndian.Uint64(u.b)
	u.b = u.b[8:]
	n := u.uint32()
	if u.err == nil && int(n) > len(u.b)/4 { // a cell takes four bytes or more
		u.err = errTruncated
	}
	if u.err != nil || n == 0 {
		u.err = errors.Join(u.err, requireNonzero(n, "cells"))
		return v
	}
	v.cells = make([]cell, 0, n)
	last := cell{day: wholeDay}
	total := int64(0)
	for k := range n {
		c := u.cell(last, k == 0)
		total += int64(c.n)
		if u.err == nil && total > maxCount {
			u.err = errors.New("the student has too many answers")
		}
		if u.err != nil {
			return v
		}
		v.cells = append(v.cells, c)
		last = c
	}
	return v
}

func requireNonzero(n uint32, what string) error {
	if n == 0 {
		return fmt.Errorf("the student has no %s", what)
	}
	return nil
}

// maxCount limits a student's number of answers, and the difference between consecutive skill numbers.
const maxCount = 1 << 30

// cell reads the next cell, whose day and skill are stored as differences from last. first is true for a student's
// first cell.
func (u *unpacker) cell(last cell, first bool) cell {
	step := u.uint32()
	skill := u.uint32()
	c := cell{n: u.uint32(), right: u.uint32()}
	if u.err != nil {
		return c
	}
	if step > recentDays || skill > maxCount || c.n == 0 || c.n > maxCount || c.right > c.n {
		u.err = errors.New("a cell is out of range")
		return c
	}
	if step == 0 {
		if !first && skill == 0 {
			u.err = errors.New("two cells have the same day and skill")
		}
		skill += last.skill
	}
	c.day = last.day + int32(step)
	c.skill = skill
	return c
}

// uint32 reads a varint of at most 32 bits. It must be in its shortest form.
func (u *unpacker) uint32() uint32 {
	if u.err != nil {
		return 0
	}
	v, n := binary.Uvarint(u.b)
	switch {
	case n <= 0:
		u.err = errTruncated
	case v >= 1<<32, n > 1 && v>>(7*(n-1)) == 0:
		u.err = errors.New("a number is out of range")
	default:
		u.b = u.b[n:]
		return uint32(v)
	}
	return 0
}
