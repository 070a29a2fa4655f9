package feature

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/kernels"
)

// Student computes one student's features incrementally, from events in the dataset's canonical order. The batch stage
// and single-student requests both use it, so their results are bit-identical. It does not retain the events' strings.
type Student struct {
	settings Settings
	id       string
	row      UserRow // counts so far; Row adds the means

	answer  answer
	recent  []bool // ring buffer of the outcomes of the last Settings.Recent answers
	elapsed []int64
	total   int64 // sum of elapsed
	skills  map[string]*skill
	items   map[string]struct{}

	sessionStart      int64   // time of the current session's first answer
	endedSessionsTime int64   // total length of the earlier sessions, in microseconds
	repeats           int64   // number of repeats: answers on a skill that was practised before
	logAnswers        float64 // sum, over all repeats, of log(answers since the skill was last practised)
	logSeconds        float64 // sum, over all repeats, of log(1 + seconds since the skill was last practised)
	activeDay         int64   // last UTC day with an answer
	history           hash.Hash
	historyText       []byte
}

// skill holds the student's counts for one skill.
type skill struct {
	attempts, right, streak int64
	first, last             int64 // times of the first and last answers
	at                      int64 // value of row.Answers at the last answer on this skill
}

// NewStudent returns a student without answers. id is the masked student id.
func NewStudent(id string, s Settings) *Student {
	return &Student{
		settings: s, id: id, skills: map[string]*skill{}, items: map[string]struct{}{}, history: sha256.New(),
	}
}

// Add processes the student's next event.
func (s *Student) Add(e dataplane.Event) {
	s.hashEvent(&e)
	switch s.answer.relationTo(&e, s.settings.Of) {
	case repeats:
		return
	case further:
		s.answer.skills = append(s.answer.skills, strings.Clone(e.Skill))
		s.countPractice(&e)
		return
	case another:
	}
	s.answer.start(&e)
	s.row.Answers++
	s.countSession(e.Time)
	s.countAnswer(e.Correct)
	if e.Elapsed > 0 {
		s.elapsed = append(s.elapsed, e.Elapsed)
		s.total += e.Elapsed
	}
	if _, ok := s.items[e.Item]; !ok && e.Item != "" {
		s.items[strings.Clone(e.Item)] = struct{}{}
	}
	s.countPractice(&e)
}

// hashEvent adds an event to the digest of the history.
func (s *Student) hashEvent(e *dataplane.Event) {
	b := binary.LittleEndian.AppendUint64(s.historyText[:0], uint64(e.Time))
	for _, text := range [...]string{e.ID, e.Item, e.Skill} {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	right := byte(0)
	if e.Correct {
		right = 1
	}
	b = binary.LittleEndian.AppendUint64(append(b, right), uint64(e.Elapsed))
	s.history.Write(b)
	s.historyText = b
}

// countSession updates the first and last times and, if there is a clock, the sessions and days.
func (s *Student) countSession(now int64) {
	r := &s.row
	before := r.Last
	r.Last = now
	if r.Answers == 1 {
		r.First = now
	}
	if !s.settings.Clock {
		return
	}
	if r.Answers == 1 || now-before > s.settings.Gap {
		s.endedSessionsTime += before - s.sessionStart
		s.sessionStart = now
		r.Sessions++
	}
	if today := floorDiv(now, day); r.Answers == 1 || today != s.activeDay {
		s.activeDay = today
		r.Days++
	}
}

// floorDiv returns a/b rounded down, for b > 0.
func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// countAnswer updates the recent answers, the streaks and the number of right answers.
func (s *Student) countAnswer(right bool) {
	r := &s.row
	at := int((r.Answers - 1) % int64(s.settings.Recent))
	if at == len(s.recent) {
		s.recent = append(s.recent, right)
	} else {
		s.recent[at] = right
	}
	if !right {
		r.Streak = 0
		return
	}
	r.Right++
	r.Streak++
	r.LongestStreak = max(r.LongestStreak, r.Streak)
}

// countPractice updates the counts of the event's skill, and the spacing sums.
func (s *Student) countPractice(e *dataplane.Event) {
	k := s.skills[e.Skill]
	if k == nil {
		k = &skill{first: e.Time}
		s.skills[strings.Clone(e.Skill)] = k
	} else {
		s.repeats++
		s.logAnswers += kernels.Log(float64(s.row.Answers - k.at))
		if s.settings.Clock {
			s.logSeconds += kernels.Log1p(float64(e.Time-k.last) / second)
		}
	}
	k.attempts++
	k.last = e.Time
	k.at = s.row.Answers
	if !e.Correct {
		k.streak = 0
		return
	}
	k.right++
	k.streak++
}

// digestBytes is the length to which a history's SHA-256 is truncated.
const digestBytes = 16

// Digest returns 32 hex digits that identify the events so far. Equal events give equal features
// under equal settings.
func (s *Student) Digest() string { return hex.EncodeToString(s.history.Sum(nil)[:digestBytes]) }

// Digest returns the digest of a student's events without computing features.
func Digest(events []dataplane.Event) string {
	s := Student{history: sha256.New()}
	for k := range events {
		s.hashEvent(&events[k])
	}
	return s.Digest()
}

// median returns the median of sorted numbers, or NaN if there are none.
func median(v []int64) float64 {
	n := len(v)
	if n == 0 {
		return notANumber()
	}
	return float64(v[(n-1)/2]+v[n/2]) / 2
}

// Skills returns the student's per-skill features, sorted by skill.
func (s *Student) Skills() []SkillRow {
	rows := make([]SkillRow, 0, len(s.skills))
	for name, k := range s.skills {
		rows = append(rows, SkillRow{
			Student: s.id, Skill: name, Attempts: k.attempts, Right: k.right,
			Accuracy: ratioOf(k.right, k.attempts), Streak: k.streak, First: k.first, Last: k.last,
		})
	}
	slices.SortFunc(rows, func(a, b SkillRow) int { return strings.Compare(a.Skill, b.Skill) })
	return rows
}
