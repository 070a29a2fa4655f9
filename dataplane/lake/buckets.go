package lake

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// partBuckets is the number of buckets per part. Only one bucket of a part is loaded at a time.
const partBuckets = 16

// bucketBlock is the size in bytes of the blocks in which a bucket's records are spilled.
const bucketBlock = 16 << 10

// bucket holds a part's events for one range of masked student IDs, in arrival order. Each event is one record with
// three fields: an index into bucket.students, the length of the encoded event, and the encoded event (see
// appendEvent).
type bucket struct {
	recordLog
	students []uint32 // the students' numbers in Events.students
	lastTime int64    // time of the last record
}

// bucketOf returns a student's bucket within the part, which is the value of the ID's first hex digit. Buckets preserve
// the sort order of IDs, even for IDs that are not hexadecimal.
func bucketOf(student string) int {
	if c := int(student[0]); c < 'a' {
		return min(max(c-'0', 0), 9)
	}
	return min(int(student[0])-'a'+10, partBuckets-1)
}

// Flags of an event record. isCorrect marks a correct answer, and the other flags say which optional fields are
// present.
const (
	isCorrect = 1 << iota
	hasElapsed
	hasID
	hasOthers // Order, Rank, Updated and Together
	hasGroups
	hasEvidence // Options and FirstTry
	hasState
	hasFile
)

// appendEvent encodes an event, except for its student, and appends it to a buffer. item, skill and file are the
// numbers that Events has assigned. The time is stored as the difference from the bucket's previous record, which is
// small in a log that is sorted by time or by student. If the difference overflows, decoding wraps around to the
// correct time.
func (b *bucket) appendEvent(to []byte, v *dataplane.Event, item, skill uint32, file int) []byte {
	to = binary.AppendVarint(to, v.Time-b.lastTime)
	b.lastTime = v.Time
	flags := len(to)
	to = binary.AppendUvarint(append(to, boolToBit(v.Correct)*isCorrect), uint64(item))
	to = binary.AppendUvarint(binary.AppendUvarint(to, uint64(skill)), uint64(file))
	if v.Elapsed != 0 {
		to[flags] |= hasElapsed
		to = binary.AppendUvarint(to, uint64(v.Elapsed))
	}
	if v.ID != "" {
		to[flags] |= hasID
		to = appendText(to, v.ID)
	}
	if v.Order != 0 || v.Rank != 0 || v.Updated != 0 || v.Together != "" {
		to[flags] |= hasOthers
		to = binary.AppendVarint(binary.AppendVarint(binary.AppendVarint(to, v.Order), v.Rank), v.Updated)
		to = appendText(to, v.Together)
	}
	if v.Groups != "" {
		to[flags] |= hasGroups
		to = appendText(to, v.Groups)
	}
	if v.Options != 0 || v.FirstTry {
		to[flags] |= hasEvidence
		to = append(to, v.Options, boolToBit(v.FirstTry))
	}
	if v.State != decision.Visible {
		to[flags] |= hasState
		to = binary.AppendUvarint(to, uint64(v.State))
	}
	if v.File != 0 {
		to[flags] |= hasFile
		to = binary.AppendVarint(to, int64(v.File))
	}
	return to
}

// eventKey is the sort key of an event: its time, and the offset in the bucket at which its other fields begin.
type eventKey struct {
	time int64
	at   int
}

// studentKeys has the keys of a student's events, in order of arrival.
type studentKeys struct {
	student string
	keys    []eventKey
}

// bucketSorter sorts events into canonical order, one bucket at a time. It is not safe for concurrent use.
type bucketSorter struct {
	events        *Events
	items, skills []string              // names, indexed by number; see Events.names
	stamps        []dataplane.FileStamp // see Events.fileStamps

	records  []byte     // the current bucket's records
	text     string     // a lazily made copy of records, from which the events' strings are sliced
	keys     []eventKey // keys of the current bucket's events, grouped by student
	students []studentKeys
	rows     []arrivedEvent
}

// eachStudent calls visit once for each student of part k, in order of masked ID, with the keys of the student's
// events in order of time. The keys are valid until visit returns.
func (s *bucketSorter) eachStudent(k int, visit func(student string, keys []eventKey)) error {
	for n := range partBuckets {
		if err := s.loadBucket(k*partBuckets + n); err != nil {
			return err
		}
		for _, of := range s.students {
			sortByTime(of.keys)
			visit(of.student, of.keys)
		}
	}
	return nil
}

// loadBucket reads a bucket, and fills s.students in order of masked ID.
func (s *bucketSorter) loadBucket(n int) (err error) {
	b := &s.events.buckets[n]
	if s.records, err = b.readAll(s.records[:0], s.events.spill); err != nil {
		return err
	}
	s.text = ""
	starts := s.groupByStudent(b)
	s.students = resized(s.students, len(b.students))
	for index, number := range b.students {
		s.students[index] = studentKeys{s.events.students.Text(number), s.keys[starts[index]:starts[index+1]]}
	}
	slices.SortFunc(s.students, func(a, b studentKeys) int { return strings.Compare(a.student, b.student) })
	return nil
}

// groupByStudent fills s.keys. The keys of the student with index k are s.keys[starts[k]:starts[k+1]].
func (s *bucketSorter) groupByStudent(b *bucket) (starts []int) {
	starts = make([]int, len(b.students)+1)
	events := 0
	for index, student := range b.students {
		starts[index+1] = events // the start of this student's keys for now; the loop below advances it to their end
		events += int(s.events.places[student].events)
	}
	s.keys = resized(s.keys, events)
	r := recordReader{data: s.records}
	time := int64(0)
	for r.at < len(r.data) {
		next := &starts[r.uvarint()+1]
		from, to := r.span()
		r.at = from
		time += r.varint()
		s.keys[*next] = eventKey{time, r.at}
		r.at = to
		*next++
	}
	return starts
}

// simpleEvents holds a student's events by column. The events have different times, and no optional field except the
// response time. They therefore need no further sorting or merging, and each is one answer.
type simpleEvents struct {
	time, elapsed []int64
	item, skill   []uint32
	correct       []bool
	right         int64 // number of correct answers
}

// readSimple is the fast path of sorted. It fills c, or returns false if the events are not simple.
func (s *bucketSorter) readSimple(c *simpleEvents, keys []eventKey) bool {
	n := len(keys)
	*c = simpleEvents{time: resized(c.time, n), elapsed: resized(c.elapsed, n), item: resized(c.item, n), skill: resized(c.skill, n), correct: resized(c.correct, n)}
	clear(c.elapsed)
	for k, key := range keys {
		r := recordReader{s.records, key.at}
		flags := r.byte()
		if flags&^(isCorrect|hasElapsed) != 0 || (k > 0 && key.time == keys[k-1].time) {
			return false
		}
		c.time[k] = key.time
		c.correct[k] = flags&isCorrect != 0
		c.item[k] = uint32(r.uvarint())
		c.skill[k] = uint32(r.uvarint())
		c.right += int64(flags & isCorrect)
		if flags&hasElapsed != 0 {
			r.uvarint() // the file
			c.elapsed[k] = int64(r.uvarint())
		}
	}
	return true
}

// sorted returns a student's events in canonical order. They are valid until the next call.
func (s *bucketSorter) sorted(student string, keys []eventKey) []arrivedEvent {
	s.rows = s.rows[:0]
	s.appendRows(student, keys)
	sortEvents(s.rows, !s.events.UnorderedSubmissions)
	return s.rows
}

// appendRows appends the events with the given keys to s.rows.
func (s *bucketSorter) appendRows(student string, keys []eventKey) {
	first := len(s.rows)
	s.rows = append(s.rows, make([]arrivedEvent, len(keys))...)
	for k, key := range keys {
		e := &s.rows[first+k]
		e.Student = student
		e.Time = key.time
		e.arrival = key.at
		s.readEvent(e, &recordReader{s.records, key.at})
	}
}

// sortByTime sorts keys, which must be in arrival order, stably by time. It first checks whether they are already
// sorted, as they are in most logs.
func sortByTime(keys []eventKey) {
	for k := 1; k < len(keys); k++ {
		if keys[k].time < keys[k-1].time {
			slices.SortFunc(keys, func(a, b eventKey) int {
				if a.time != b.time {
					return cmp.Compare(a.time, b.time)
				}
				return a.at - b.at
			})
			return
		}
	}
}

// readEvent decodes the fields that follow the time in a record from appendEvent.
func (s *bucketSorter) readEvent(e *arrivedEvent, r *recordReader) {
	flags := r.byte()
	e.item = uint32(r.uvarint())
	e.skill = uint32(r.uvarint())
	e.file = int(r.uvarint())
	e.Item = s.items[e.item]
	e.Skill = s.skills[e.skill]
	e.Correct = flags&isCorrect != 0
	if flags&hasElapsed != 0 {
		e.Elapsed = int64(r.uvarint())
	}
	if flags&hasID != 0 {
		e.ID = s.textAt(r.span())
	}
	if flags&hasOthers != 0 {
		e.Order = r.varint()
		e.Rank = r.varint()
		e.Updated = r.varint()
		e.Together = s.textAt(r.span())
	}
	if flags&hasGroups != 0 {
		e.Groups = s.textAt(r.span())
	}
	if flags&hasEvidence != 0 {
		e.Options = r.byte()
		e.FirstTry = r.byte() != 0
	}
	if flags&hasState != 0 {
		e.State = dataplane.RecordState(r.uvarint())
	}
	if flags&hasFile != 0 {
		e.File = dataplane.FileStamp(r.varint())
	} else if s.stamps != nil && e.ID != "" {
		e.File = s.stamps[e.file]
	}
}

func (s *bucketSorter) textAt(from, to int) string {
	if from == to {
		return ""
	}
	if s.text == "" {
		s.text = string(s.records)
	}
	return s.text[from:to]
}
