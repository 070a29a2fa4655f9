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

// positionKey returns a key of bucketAttempts. prefix is the result of indexCipher.student.
func positionKey(prefix []byte, position uint64) []byte {
	return binary.BigEndian.AppendUint64(slices.Clip(prefix), position)
}

func (x *rowLayout) add(db *boltsum.Guard, attempts []wire.Attempt) error {
	// Use several transactions, because unsorted puts within one transaction take quadratic time.
	for part := range slices.Chunk(attempts, segmentLength) {
		if err := db.Update(func(tx *boltsum.Tx) error { return x.put(tx, part) }); err != nil {
			return err
		}
	}
	return nil
}

// put stores consecutive attempts, updates their students' rows in bucketStudents, and advances keyThrough.
func (x *rowLayout) put(tx *boltsum.Tx, attempts []wire.Attempt) error {
	ends := map[string]studentEnd{} // by student
	for _, a := range attempts {
		if a.Student == "" { // an erased attempt
			continue
		}
		prefix := x.cipher.student(a.Student)
		end, ok := ends[a.Student]
		if !ok {
			var err error
			end, err = x.endInFile(tx.Committed, prefix)
			if err != nil {
				return err
			}
		}
		e := entryOf(&a, end.progress)
		ends[a.Student] = studentEnd{count: end.count + 1, progress: e.progress}

		idKey := x.cipher.id(prefix, a.Key())
		if err := tx.Put(bucketIDs, idKey, encodeNumber(a.Seq)); err != nil {
			return err
		}
		entryKey := positionKey(prefix, end.count)
		sealed := x.cipher.seal(entryKey, encodeEntry(&e))
		if err := tx.Put(bucketAttempts, entryKey, sealed); err != nil {
			return err
		}
	}

	for student, end := range ends {
		row := indexedStudent{student: student, count: end.count - end.Corrections, last: end.Newest}
		if err := x.putStudent(tx, row); err != nil {
			return err
		}
	}
	return writeThrough(tx, attempts[len(attempts)-1].Seq)
}

// A value of bucketAttempts starts with these 8-byte numbers. entryNumbers is their count.
const (
	numberSeq = iota
	numberCorrects
	numberDisorder
	numberNewest
	numberCorrections
	numberElapsed
	numberTime
	entryNumbers
)

// Byte offsets of the fields that follow the numbers.
const (
	correctOffset = 8 * entryNumbers
	skillOffset   = correctOffset + 1
)

// encodeEntry returns an entry's value in bucketAttempts: the numeric fields, one byte for Correct, and then Skill,
// Item and Together, separated by zero bytes. If the entry has a model, the model and the course follow in the same
// way. If it has Options, FirstTry or Skills, they are followed by a zero byte, the marks as a varint, and Skills.
func encodeEntry(e *entry) []byte {
	numbers := [entryNumbers]uint64{
		numberSeq:         e.Seq,
		numberCorrects:    e.Corrects,
		numberDisorder:    e.Disorder,
		numberNewest:      uint64(e.Newest),
		numberCorrections: e.Corrections,
		numberElapsed:     uint64(e.Elapsed),
		numberTime:        uint64(e.Time),
	}
	v := make([]byte, 0, skillOffset+len(e.Skill)+1+len(e.Item)+1+len(e.Together))
	for _, n := range numbers {
		v = binary.BigEndian.AppendUint64(v, n)
	}
	correct := byte(0)
	if e.Correct {
		correct = 1
	}
	v = append(v, correct)

	v = append(v, e.Skill...)
	v = appendSeparated(v, e.Item)
	v = appendSeparated(v, e.Together)
	hasDetails := e.Options != 0 || e.FirstTry || e.Skills != "" // never below featurelevel.StudentProgress
	if e.model == "" && !hasDetails {                            // below featurelevel.Courses, no entry has a model, so the previous release can still read the file
		return v
	}
	v = appendSeparated(v, e.model)
	v = appendSeparated(v, e.course)
	if !hasDetails {
		return v
	}
	v = append(v, 0)
	v = binary.AppendUvarint(v, uint64(e.marks))
	return append(v, e.Skills...)
}

// appendSeparated appends a zero byte and a text.
func appendSeparated(to []byte, text string) []byte {
	to = append(to, 0)
	return append(to, text...)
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
	model, rest, _ := strings.Cut(rest, "\x00")
	course, details, hasDetails := strings.Cut(rest, "\x00")

	step := wire.StepAttempt{Skill: skill, Item: item, Correct: v[correctOffset] == 1, Elapsed: int64(number(numberElapsed))}
	moment := dataplane.Moment{Time: int64(number(numberTime)), Together: together}
	e = entry{
		Answer:      Answer{StepAttempt: step, Moment: moment},
		Seq:         number(numberSeq),
		Corrects:    number(numberCorrects),
		destination: destination{model: model, course: course},
		progress: progress{
			Disorder:    number(numberDisorder),
			Newest:      int64(number(numberNewest)),
			Corrections: number(numberCorrections),
		},
	}
	if !hasDetails {
		return e, true
	}
	bits, size := binary.Uvarint([]byte(details))
	if size <= 0 {
		return e, false
	}
	e.setMarks(marks(bits))
	e.Skills = wire.SkillList(details[size:])
	return e, true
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
	lastKey, sealed := tx.Before(bucketAttempts, positionKey(prefix, math.MaxUint64))
	if !bytes.HasPrefix(lastKey, prefix) { // the student has no entries
		return studentEnd{}, nil
	}
	e, err := x.readEntry(lastKey, sealed)
	lastPosition := decodeNumber(lastKey[len(prefix):])
	return studentEnd{count: lastPosition + 1, progress: e.progress}, err
}

func (x *rowLayout) seqOf(tx *boltsum.Snapshot, student, key string) (uint64, error) {
	prefix := x.cipher.student(student)
	idKey := x.cipher.id(prefix, key)
	return decodeNumber(tx.Get(bucketIDs, idKey)), nil
}

// last implements layoutReader. seq is always 0, because this layout never stores entries beyond keyThrough.
func (x *rowLayout) last(tx *boltsum.Snapshot, student string) (end studentEnd, seq uint64, err error) {
	end, err = x.endInFile(tx, x.cipher.student(student))
	return end, 0, err
}

// position returns the number of a student's entries whose Seq is lower than seq. It uses a binary search over the
// student's rows.
func (x *rowLayout) position(tx *boltsum.Snapshot, student string, seq uint64) (uint64, error) {
	prefix := x.cipher.student(student)
	end, errs := x.endInFile(tx, prefix)
	position := sort.Search(int(end.count), func(k int) bool {
		key := positionKey(prefix, uint64(k))
		e, err := x.readEntry(key, tx.Get(bucketAttempts, key))
		errs = errors.Join(errs, err) // sort.Search cannot stop at an error
		return e.Seq >= seq
	})
	return uint64(position), errs
}

// window calls visit for each of a student's entries at the positions [from, to). It fails if any of these positions
// has no row.
func (x *rowLayout) window(tx *boltsum.Snapshot, student string, from, to uint64, visit func(*entry)) error {
	prefix := x.cipher.student(student)
	wantKey := positionKey(prefix, from) // updated in place for each position
	position := from
	for key, sealed := range tx.From(bucketAttempts, positionKey(prefix, from)) {
		binary.BigEndian.PutUint64(wantKey[len(prefix):], position)
		if position >= to || !bytes.Equal(key, wantKey) {
			break
		}
		e, err := x.readEntry(key, sealed)
		if err != nil {
			return err
		}
		visit(&e)
		position++
	}
	if position < to {
		return missingAttemptsError(from, to)
	}
	return nil
}
