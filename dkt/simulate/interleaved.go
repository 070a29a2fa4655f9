package simulate

import (
	"container/heap"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"time"
)

// InterleavedHeader names the columns that WriteInterleaved writes.
const InterleavedHeader = "answer_id,answered_at,user_id,problem_id,skill_id,correct"

// WriteInterleaved writes the answers of c's learners as an application would log them during one week. The rows are in
// order of time, so learners alternate. Each answer has a random UUID and an RFC 3339 time with milliseconds, and the
// IDs of students and problems are not numbers.
func WriteInterleaved(w io.Writer, c Config) (Stats, error) {
	const start = 1_704_067_200_000 // 2024-01-01, in Unix milliseconds
	ids := newStream(c.Seed, streamAnswerID, 0)
	appendTo := func(row []byte, a Answer) []byte {
		row = append(appendUUID(row, ids), ',')
		row = time.UnixMilli(start+a.At).UTC().AppendFormat(row, "2006-01-02T15:04:05.000Z")
		const scatter = 0x9e3779b1 // odd, so different students get different IDs
		row = strconv.AppendUint(append(row, ",u-"...), uint64(uint32(a.Student+1)*scatter), 16)
		row = strconv.AppendInt(append(row, ",p"...), int64(a.Problem)+1, 10)
		row = strconv.AppendInt(append(row, ','), int64(a.Skill)+1, 10)
		if a.Correct {
			return append(row, ",1\n"...)
		}
		return append(row, ",0\n"...)
	}
	return writeLog(w, InterleavedHeader, appendTo, func(yield func(Answer) error) (Stats, error) { return interleave(c, yield) })
}

// appendUUID appends a version 4 UUID (RFC 9562).
func appendUUID(to []byte, random *stream) []byte {
	var id [16]byte
	for at := 0; at < len(id); at += 4 {
		binary.LittleEndian.PutUint32(id[at:], random.word())
	}
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
	for _, group := range [][]byte{id[:4], id[4:6], id[6:8], id[8:10]} {
		to = append(hex.AppendEncode(to, group), '-')
	}
	return hex.AppendEncode(to, id[10:])
}

// interleave generates the same answers as Learners, in order of Answer.At. The learners start at even intervals, and
// only the learners who have started and not finished are in memory.
func interleave(c Config, yield func(Answer) error) (Stats, error) {
	if err := c.Validate(); err != nil {
		return Stats{}, fmt.Errorf("simulate: %w", err)
	}
	w := newWorld(c)
	stats := Stats{Students: c.Students, Skills: c.Skills}
	var active sessions
	for next := 0; next < c.Students || len(active) > 0; {
		if at := int64(next) * (weekLength - sitting) / int64(c.Students); next < c.Students && (len(active) == 0 || at <= active[0].at) {
			l := newLearner(w, next)
			heap.Push(&active, &session{l, newStream(c.Seed, streamClock, uint32(next)), at, l.length(c.Answers)})
			next++
			continue
		}
		s := active[0]
		a := s.learner.answer()
		stats.count(&a)
		a.At = s.at
		if err := yield(a); err != nil {
			return stats, err
		}
		s.at += int64(shortest + s.pause.below(longest-shortest))
		s.left--
		if s.left == 0 {
			heap.Pop(&active)
		} else {
			heap.Fix(&active, 0)
		}
	}
	return stats, nil
}

// session is a learner who is answering.
type session struct {
	learner *learner
	pause   *stream
	at      int64 // time of the next answer; see Answer.At
	left    int   // number of remaining answers
}

// sessions is a heap in which the session with the earliest next answer comes first.
type sessions []*session

func (h *sessions) Len() int           { return len(*h) }
func (h *sessions) Less(a, b int) bool { return (*h)[a].at < (*h)[b].at }
func (h *sessions) Swap(a, b int)      { (*h)[a], (*h)[b] = (*h)[b], (*h)[a] }
func (h *sessions) Push(s any)         { *h = append(*h, s.(*session)) }

func (h *sessions) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
