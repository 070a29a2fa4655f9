package lake

import (
	"cmp"
	"context"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Moves lists the answers that a newer record has given to another student.
type Moves struct {
	// From has the sorted IDs of the answers that each student has lost.
	From    map[string][]string
	Answers int64 // number of IDs in From
	// Refused counts the answers that look moved, but stay because their IDs may be attempt numbers.
	Refused int64
}

// Remove removes the moved answers from a student's events, in place.
func (m Moves) Remove(events []dataplane.Event) []dataplane.Event {
	if len(events) == 0 || m.From[events[0].Student] == nil {
		return events
	}
	return slices.DeleteFunc(events, m.has)
}

func (m Moves) has(e dataplane.Event) bool {
	_, isLost := slices.BinarySearch(m.From[e.Student], e.ID)
	return isLost
}

// ownerBuckets is the number of groups of IDs, of which only one is in memory at a time.
const ownerBuckets = 256

// Owners finds the answer IDs that several students have. It is not safe for concurrent use.
type Owners struct {
	spill    *spill
	seed     maphash.Seed // selects buckets, which do not affect the result
	buckets  [ownerBuckets]recordLog
	students []string
	selects  func(owner string) bool // limits the moves to those with such a new owner, unless it is nil

	moves      Moves
	isReused   bool            // different answers of different students have one ID
	soleOwners map[uint64]bool // up to two students who have an ID that no other student has
}

// claim is a student's answer with an ID.
type claim struct {
	id, item      string
	student       uint64 // index in Owners.students
	time, updated int64
}

// NewOwners returns an empty collection that spills to dir. The caller must call Close.
func NewOwners(dir string) *Owners {
	return &Owners{spill: &spill{dir: dir, memoryLeft: heldBytes}, seed: maphash.MakeSeed(), soleOwners: map[uint64]bool{}}
}

// Close removes the temporary file.
func (o *Owners) Close() { o.spill.close() }

// AddStudent adds all events of a student. They must have only the newest revision of each answer; see Events.Revises.
func (o *Owners) AddStudent(events []dataplane.Event) error {
	student := uint64(len(o.students))
	o.students = append(o.students, strings.Clone(events[0].Student))
	for k := range events {
		e := &events[k]
		isFurtherSkill := k > 0 && e.ID == events[k-1].ID && e.Item == events[k-1].Item
		if e.ID == "" || isFurtherSkill {
			continue
		}
		b := &o.buckets[maphash.String(o.seed, e.ID)%ownerBuckets]
		b.tail = appendText(b.tail, e.ID)
		b.tail = appendText(b.tail, value.WithoutDecimals(e.Item))
		b.tail = binary.AppendUvarint(b.tail, student)
		b.tail = binary.AppendVarint(b.tail, e.Time)
		b.tail = binary.AppendVarint(b.tail, e.Updated)
		if err := b.flush(o.spill, bucketBlock); err != nil {
			return err
		}
	}
	return nil
}

// FindMoves may be called once, after the last student. An answer has moved if another student has a newer record with the same ID,
// item and time, and if IDs are otherwise unique across students.
func (o *Owners) FindMoves() (Moves, error) {
	o.moves.From = map[string][]string{}
	for k := range o.buckets {
		records, err := o.buckets[k].readAll(nil, o.spill)
		if err != nil {
			return Moves{}, err
		}
		o.compareClaims(decodeClaims(records))
	}
	// A class may answer the same items at the same times. But if its IDs count attempts, only the student with the
	// most attempts has IDs that no other student has.
	if o.isReused || len(o.soleOwners) < 2 {
		return Moves{Refused: o.moves.Answers}, nil
	}
	for _, ids := range o.moves.From {
		slices.Sort(ids)
	}
	return o.moves, nil
}

// FindStoredMoves adds all students of a dataset with revisions, and returns the result of FindMoves.
func (o *Owners) FindStoredMoves(ctx context.Context, b Blobs, records *Manifest) (Moves, error) {
	for k := range records.Parts {
		if err := records.ReadPartStudents(ctx, b, k, o.AddStudent); err != nil {
			return Moves{}, err
		}
	}
	return o.FindMoves()
}

func decodeClaims(records []byte) (claims []claim) {
	text := string(records)
	slice := func(from, to int) string { return text[from:to] }
	for r := (recordReader{data: records}); r.at < len(records); {
		var c claim
		c.id = slice(r.span())
		c.item = slice(r.span())
		c.student = r.uvarint()
		c.time = r.varint()
		c.updated = r.varint()
		claims = append(claims, c)
	}
	return claims
}

// compareClaims compares the claims of one bucket, ID by ID.
func (o *Owners) compareClaims(claims []claim) {
	slices.SortFunc(claims, func(a, b claim) int { return strings.Compare(a.id, b.id) })
	for len(claims) > 0 {
		end := 1
		for end < len(claims) && claims[end].id == claims[0].id {
			end++
		}
		o.settleID(claims[:end])
		claims = claims[end:]
	}
}

// settleID compares the claims to one ID.
func (o *Owners) settleID(claims []claim) {
	newest := slices.MaxFunc(claims, func(a, b claim) int { return cmp.Compare(a.updated, b.updated) })
	if !slices.ContainsFunc(claims, func(c claim) bool { return c.student != newest.student }) {
		if len(o.soleOwners) < 2 {
			o.soleOwners[newest.student] = true
		}
		return
	}
	if slices.ContainsFunc(claims, func(c claim) bool { return c.item != newest.item || c.time != newest.time }) {
		o.isReused = true
		return
	}
	if o.selects != nil && !o.selects(o.students[newest.student]) {
		return
	}
	for _, c := range claims {
		if c.updated < newest.updated {
			student := o.students[c.student]
			o.moves.From[student] = append(o.moves.From[student], strings.Clone(c.id))
			o.moves.Answers++
		}
	}
}
