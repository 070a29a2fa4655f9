package lake

import (
	"cmp"
	"context"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/table/value"
)

// ownerBuckets is the number of groups of IDs, of which only one is in memory at a time.
const ownerBuckets = 256

// Owners compares the answers that share an ID, across all students. It is not safe for concurrent use.
type Owners struct {
	// Rule must be set before the first student is added.
	Rule decision.MoveRule

	spill    *spill
	seed     maphash.Seed // selects buckets, which do not affect the result
	buckets  [ownerBuckets]recordLog
	students []string
	answers  []int64 // the number of each student's answers that are not withdrawn

	outdated   []outdatedClaim
	reused     int64           // see Moves.Reused
	tied       int64           // see Moves.Tied
	isShared   bool            // different answers of different students have one ID
	soleOwners map[uint64]bool // up to two students who have an ID that no other student has
}

// claim is a student's answer or marker with an ID.
type claim struct {
	id, item string
	student  uint64 // index in Owners.students
	time     int64
	version  decision.Version
	state    dataplane.RecordState
}

// outdatedClaim is an answer for whose ID and time another answer has a newer record.
type outdatedClaim struct {
	key            dataplane.AnswerKey
	student, owner uint64           // the owner has the newest record
	version        decision.Version // of the newest record
	isHidden       bool
}

// NewOwners returns an empty collection that spills to dir. The caller must call Close.
func NewOwners(dir string) *Owners {
	return &Owners{spill: &spill{dir: dir, memoryLeft: heldBytes}, seed: maphash.MakeSeed(), soleOwners: map[uint64]bool{}}
}

// Close removes the temporary file.
func (o *Owners) Close() { o.spill.close() }

// AddStudent adds all records of a student. They must have only the newest revision of each answer; see Events.Revises.
func (o *Owners) AddStudent(records []dataplane.Event) error {
	student := uint64(len(o.students))
	o.students = append(o.students, strings.Clone(records[0].Student))
	o.answers = append(o.answers, 0)
	markers := decision.FindMarkers(records)
	var counted decision.AnswerCounter
	for k := range records {
		e := &records[k]
		if !decision.IsMarker(e.State) {
			if markers.Withdraws(e) || counted.Add(e) == 0 {
				continue
			}
			o.answers[student]++
		}
		if e.ID == "" {
			continue
		}
		if err := o.addClaim(student, e); err != nil {
			return err
		}
	}
	return nil
}

func (o *Owners) addClaim(student uint64, e *dataplane.Event) error {
	b := &o.buckets[maphash.String(o.seed, e.ID)%ownerBuckets]
	b.tail = appendText(b.tail, e.ID)
	b.tail = appendText(b.tail, value.WithoutDecimals(e.Item))
	b.tail = binary.AppendUvarint(b.tail, student)
	b.tail = binary.AppendVarint(b.tail, e.Time)
	b.tail = binary.AppendVarint(b.tail, e.Updated)
	b.tail = binary.AppendVarint(b.tail, int64(e.File))
	b.tail = binary.AppendUvarint(b.tail, uint64(e.State))
	return b.flush(o.spill, bucketBlock)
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
		c.version.Updated = r.varint()
		c.version.File = dataplane.FileStamp(r.varint())
		c.state = dataplane.RecordState(r.uvarint())
		claims = append(claims, c)
	}
	return claims
}

// FindMoves applies o.Rule. It may be called once, after the last student.
func (o *Owners) FindMoves() (Moves, error) {
	for k := range o.buckets {
		records, err := o.buckets[k].readAll(nil, o.spill)
		if err != nil {
			return Moves{}, err
		}
		o.compareClaims(decodeClaims(records))
	}
	moves := Moves{From: map[string][]string{}, Keys: map[string][]dataplane.AnswerKey{}, Tied: o.tied}
	moves.Students = o.countStudents()
	if o.Rule == decision.MoveRows {
		moves.Reused = o.reused
	}
	hasMoved := o.newMoveTest()
	for _, c := range o.outdated {
		student := o.students[c.student]
		switch {
		case !hasMoved(c):
			moves.Refused += int64(boolToBit(!c.isHidden))
			continue
		case o.Rule == decision.MoveIfUnique:
			moves.From[student] = append(moves.From[student], c.key.ID)
		default:
			moves.Keys[student] = append(moves.Keys[student], c.key)
		}
		moves.Answers++
	}
	moves.sortLists()
	return moves, nil
}

// countStudents counts the students who have an answer before the moves.
func (o *Owners) countStudents() (students int64) {
	for _, answers := range o.answers {
		students += min(answers, 1)
	}
	return students
}

// FindStoredMoves adds all students of a dataset with revisions, and returns the result of FindMoves.
func (o *Owners) FindStoredMoves(ctx context.Context, b Blobs, records *Manifest) (Moves, error) {
	if o.Rule == decision.MoveNothing {
		return Moves{}, nil
	}
	for k := range records.Parts {
		if err := records.ReadPartStudents(ctx, b, k, o.AddStudent); err != nil {
			return Moves{}, err
		}
	}
	return o.FindMoves()
}

// newMoveTest returns a function that reports whether o.Rule takes an outdated answer from its student.
func (o *Owners) newMoveTest() func(outdatedClaim) bool {
	// A class may answer the same items at the same times. But if its IDs count attempts, only the student with the
	// most attempts has IDs that no other student has.
	looksUnique := !o.isShared && len(o.soleOwners) >= 2
	if o.Rule == decision.MoveAccounts && looksUnique {
		isMerged := o.findMergedAccounts()
		return func(c outdatedClaim) bool { return isMerged[c.student] }
	}
	movesAll := o.Rule == decision.MoveRows || (o.Rule == decision.MoveIfUnique && looksUnique)
	return func(outdatedClaim) bool { return movesAll }
}

// findMergedAccounts returns the students who have only outdated answers, all of which one other student owns.
func (o *Owners) findMergedAccounts() map[uint64]bool {
	taken := map[[2]uint64]int64{} // by student and owner
	isMerged := map[uint64]bool{}
	for _, c := range o.outdated {
		pair := [2]uint64{c.student, c.owner}
		taken[pair]++
		if c.student != c.owner && taken[pair] == o.answers[c.student] {
			isMerged[c.student] = true
		}
	}
	return isMerged
}

// compareClaims compares the claims of one bucket, ID by ID.
func (o *Owners) compareClaims(claims []claim) {
	slices.SortFunc(claims, func(a, b claim) int {
		if order := strings.Compare(a.id, b.id); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(a.time, b.time), b.version.Compare(a.version), cmp.Compare(a.student, b.student))
	})
	for len(claims) > 0 {
		end := 1
		for end < len(claims) && claims[end].id == claims[0].id {
			end++
		}
		o.compareID(claims[:end])
		claims = claims[end:]
	}
}

// compareID compares the claims to one ID. They are sorted by time, and then from the newest to the oldest.
func (o *Owners) compareID(claims []claim) {
	first := claims[0]
	hasOneStudent := !slices.ContainsFunc(claims, func(c claim) bool { return c.student != first.student })
	hasOneAnswer := !slices.ContainsFunc(claims, func(c claim) bool { return c.item != first.item || c.time != first.time })
	if hasOneStudent && len(o.soleOwners) < 2 {
		o.soleOwners[first.student] = true
	}
	o.isShared = o.isShared || (!hasOneStudent && !hasOneAnswer)
	if len(claims) == 1 || (o.Rule == decision.MoveIfUnique && (hasOneStudent || !hasOneAnswer)) {
		return
	}
	if hasSeveralTimes(claims) {
		o.reused++
	}
	newest := first
	for _, c := range claims[1:] {
		switch {
		case c.time != newest.time:
			newest = c
		case decision.IsMarker(c.state):
		case o.isOutdated(c, newest):
			key := dataplane.AnswerKey{ID: strings.Clone(c.id), Item: strings.Clone(c.item)}
			o.outdated = append(o.outdated, outdatedClaim{
				key: key, student: c.student, owner: newest.student, version: newest.version, isHidden: decision.IsHidden(c.state),
			})
		case c.state == decision.Visible && newest.state == decision.Visible:
			mayBeTeam := o.Rule != decision.MoveRows && c.version.File == newest.version.File
			o.tied += int64(boolToBit(!mayBeTeam))
		}
	}
}

// isOutdated reports whether a claim is older than the newest claim to its ID and time. The order of files counts only if the job
// declares unique IDs, because a team's rows may lie in several files.
func (o *Owners) isOutdated(c, newest claim) bool {
	if o.Rule == decision.MoveRows {
		return newest.version.Compare(c.version) > 0
	}
	return newest.version.Updated > c.version.Updated
}

// hasSeveralTimes reports whether the answers among some claims have different times.
func hasSeveralTimes(claims []claim) bool {
	first := slices.IndexFunc(claims, func(c claim) bool { return !decision.IsMarker(c.state) })
	return slices.ContainsFunc(claims, func(c claim) bool { return !decision.IsMarker(c.state) && c.time != claims[first].time })
}
