package attempts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sort"
	"strings"

	"cohort/coordinator/cluster/boltsum"
	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// rowLayout is the index file's layout below feature level featurelevel.Scale, and in the previous release. It stores two
// database keys per attempt.
type rowLayout struct{ cipher *indexCipher }

// The buckets of rowLayout. Numbers are stored in 8 bytes, big-endian. In an encrypted file, indexCipher hashes the
// student and attempt IDs, and encrypts the values of bucketAttempts and bucketStudents.
const (
	bucketIDs      = "ids"      // key: student, a zero byte, wire.AttemptKey; value: Seq
	bucketAttempts = "attempts" // key: student, a zero byte, position; value: the result of encodeEntry
	bucketStudents = "students" // key: mask; value: number of attempts, time of the newest attempt, student
)

// placeKey returns a key of bucketAttempts. prefix is the result of indexCipher.student.
func placeKey(prefix []byte, place uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(prefix), place)
}

func (x *rowLayout) add(db *boltsum.Guard, attempts []wire.Attempt) error {
	for part := range slices.Chunk(attempts, segmentLength) { // use several transactions, because unsorted puts within one transaction take quadratic time
		if err := db.Update(func(tx *boltsum.Tx) error { return x.put(tx, part) }); err != nil {
			return err
		}
	}
	return nil
}

func (x *rowLayout) put(tx *boltsum.Tx, attempts []wire.Attempt) error {
	students := map[string]studentEnd{}
	c := x.cipher
	for _, a := range attempts {
		if a.Student == "" {
			continue
		}
		student := c.student(a.Student)
		end, ok := students[a.Student]
		if !ok {
			var err error
			if end, err = x.endInFile(tx.Committed, student); err != nil {
				return err
			}
		}
		e := entryOf(&a, end.progress)
		at := placeKey(student, end.count)
		students[a.Student] = studentEnd{count: end.count + 1, progress: e.progress}
		if err := errors.Join(tx.Put(bucketIDs, c.id(student, a.Key()), encodeNumber(a.Seq)), tx.Put(bucketAttempts, at, c.seal(at, encodeEntry(&e)))); err != nil {
			return err
		}
	}
	for student, end := range students {
		if err := x.putStudent(tx, indexedStudent{student, end.count - end.Corrections, end.Newest}); err != nil {
			return err
		}
	}
	return writeThrough(tx, attempts[len(attempts)-1].Seq)
}

// A value of bucketAttempts starts with several 8-byte numbers. entryNumbers is their count, and skillOffset is the
// byte offset of the skill.
const (
	entryNumbers = 7
	skillOffset  = 8*entryNumbers + 1
)

// encodeEntry returns an entry's value in bucketAttempts: the numeric fields, one byte for Correct, and then Skill,
// Item and Together, separated by zero bytes. If the entry has a model, the model and the course follow in the same
// way.
func encodeEntry(e *entry) []byte {
	v := make([]byte, 0, skillOffset+len(e.Skill)+1+len(e.Item)+1+len(e.Together))
	for _, n := range [entryNumbers]uint64{e.Seq, e.Corrects, e.Disorder, uint64(e.Newest), e.Corrections, uint64(e.Elapsed), uint64(e.Time)} {
		v = binary.BigEndian.AppendUint64(v, n)
	}
	correct := byte(0)
	if e.Correct {
		correct = 1
	}
	v = append(append(append(append(v, correct), e.Skill...), 0), e.Item...)
	v = append(append(v, 0), e.Together...)
	if e.model == "" { // below featurelevel.Courses, no entry has a model, so the previous release can still read the file
		return v
	}
	return append(append(append(append(v, 0), e.model...), 0), e.course...)
}

// decodeEntry is the inverse of encodeEntry. ok is false if the value is corrupt.
func decodeEntry(v []byte) (e entry, ok bool) {
	if len(v) < skillOffset {
		return e, false
	}
	number := func(k int) uint64 { return binary.BigEndian.Uint64(v[8*k:]) }
	skill, rest, _ := strings.Cut(string(v[skillOffset:]), "\x00")
	item, rest, _ := strings.Cut(rest, "\x00")
	together, rest, _ := strings.Cut(rest, "\x00")
	model, course, _ := strings.Cut(rest, "\x00")
	return entry{
		Answer: Answer{
			wire.StepAttempt{Skill: skill, Item: item, Correct: v[skillOffset-1] == 1, Elapsed: int64(number(5))},
			dataplane.Moment{Time: int64(number(6)), Together: together},
		},
		Seq: number(0), Corrects: number(1),
		destination: destination{model, course},
		progress:    progress{Disorder: number(2), Newest: int64(number(3)), Corrections: number(4)},
	}, true
}

// readEntry decrypts and decodes a value of bucketAttempts.
func (x *rowLayout) readEntry(key, sealed []byte) (entry, error) {
	v, err := x.cipher.open(key, sealed)
	if err != nil {
		return entry{}, err
	}
	e, ok := decodeEntry(v)
	if !ok {
		return e, errors.New("the attempt index has a corrupt entry")
	}
	return e, nil
}

// endInFile returns the count and the progress of a student's entries. prefix is the result of indexCipher.student.
func (x *rowLayout) endInFile(tx *boltsum.Snapshot, prefix []byte) (studentEnd, error) {
	k, v := tx.Before(bucketAttempts, placeKey(prefix, math.MaxUint64))
	if !bytes.HasPrefix(k, prefix) {
		return studentEnd{}, nil
	}
	e, err := x.readEntry(k, v)
	return studentEnd{count: decodeNumber(k[len(prefix):]) + 1, progress: e.progress}, err
}

func (x *rowLayout) seqOf(tx *boltsum.Snapshot, student, key string) (uint64, error) {
	return decodeNumber(tx.Get(bucketIDs, x.cipher.id(x.cipher.student(student), key))), nil
}

func (x *rowLayout) last(tx *boltsum.Snapshot, student string) (end studentEnd, seq uint64, err error) {
	end, err = x.endInFile(tx, x.cipher.student(student))
	return end, 0, err
}

func (x *rowLayout) position(tx *boltsum.Snapshot, student string, seq uint64) (uint64, error) {
	prefix := x.cipher.student(student)
	end, fault := x.endInFile(tx, prefix)
	position := uint64(sort.Search(int(end.count), func(k int) bool {
		at := placeKey(prefix, uint64(k))
		e, err := x.readEntry(at, tx.Get(bucketAttempts, at))
		fault = errors.Join(fault, err)
		return e.Seq >= seq
	}))
	return position, fault
}

func (x *rowLayout) window(tx *boltsum.Snapshot, student string, from, to uint64, visit func(entry)) error {
	prefix := x.cipher.student(student)
	want := placeKey(prefix, from)
	at := from
	for k, v := range tx.From(bucketAttempts, placeKey(prefix, from)) {
		binary.BigEndian.PutUint64(want[len(prefix):], at)
		if at >= to || !bytes.Equal(k, want) {
			break
		}
		e, err := x.readEntry(k, v)
		if err != nil {
			return err
		}
		visit(e)
		at++
	}
	if at < to {
		return missingAttempts(from, to)
	}
	return nil
}
