// Package datasets summarizes datasets for users: their contents, their lineage and the jobs that
// used them.
//
// Summaries are computed on demand and are not stored. Counts come from the dataset's files, and
// everything else comes from the stages that reference the dataset. Summaries are therefore
// available for datasets created by any release. Erasing students gives a dataset a new ID, so its
// counts are recomputed.
package datasets

import (
	"cmp"
	"context"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/lru"
	"cohort/dataplane/table/value"
)

const (
	maxSkills  = 1_000
	cacheBytes = 8 << 20
	dayMicros  = int64(24 * time.Hour / time.Microsecond)
)

// Counter counts the answers in datasets and caches the counts. It is safe for concurrent use.
type Counter struct {
	blobs   lake.Blobs
	cache   *lru.Cache[string, *wire.DatasetCounts]
	reading chan struct{} // semaphore that allows one count at a time, to limit CPU and memory use
}

// NewCounter returns a Counter for the datasets in blobs.
func NewCounter(blobs lake.Blobs) *Counter {
	return &Counter{blobs: blobs, cache: lru.New(cacheBytes, sizeOf), reading: make(chan struct{}, 1)}
}

// sizeOf estimates the size of cached counts in bytes.
func sizeOf(_ string, c *wire.DatasetCounts) int64 {
	return 1<<10 + 64*int64(len(c.Months)+len(c.BySkill))
}

// Count returns the counts of a dataset, which the caller must not modify. The first call reads the entire dataset.
func (c *Counter) Count(ctx context.Context, id string) (*wire.DatasetCounts, error) {
	if counts := c.cache.Get(id); counts != nil {
		return counts, nil
	}
	select {
	case c.reading <- struct{}{}:
		defer func() { <-c.reading }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if counts := c.cache.Get(id); counts != nil { // a concurrent call has just counted this dataset
		return counts, nil
	}
	s := newSums()
	if err := lake.ReadEvents(ctx, c.blobs, id, s.add); err != nil {
		return nil, err
	}
	counts := s.finish()
	c.cache.Put(id, counts)
	return counts, nil
}

// sums aggregates events, which must arrive in canonical order.
type sums struct {
	timeline lake.Timeline // groups events into answers in the same way as an import
	from, to int64         // time range in microseconds
	days     map[int64]*wire.AnswersOf
	skills   map[string]*wire.AnswersOf
	students map[int64]int64 // number of students, keyed by their number of answers

	student, skill string // student and skill of the previous event
	answers        int64  // number of answers by the current student so far
}

func newSums() *sums {
	return &sums{from: math.MaxInt64, days: map[int64]*wire.AnswersOf{}, skills: map[string]*wire.AnswersOf{}, students: map[int64]int64{}}
}

func (s *sums) add(e dataplane.Event) error {
	if e.Student != s.student {
		s.endStudent()
	}
	before := s.timeline.Answers
	s.timeline.Add(&e)
	isNext := s.timeline.Answers > before
	if isNext {
		s.answers++
		s.addToDay(&e)
	}
	if isNext || e.Skill != s.skill { // skip duplicate records from the source
		s.addToSkill(&e)
	}
	s.student = e.Student
	s.skill = e.Skill
	return nil
}

func (s *sums) endStudent() {
	if s.answers > 0 {
		s.students[s.answers]++
	}
	s.answers = 0
}

func (s *sums) addToDay(e *dataplane.Event) {
	if !value.IsPlausibleDate(e.Time) {
		return
	}
	s.from, s.to = min(s.from, e.Time), max(s.to, e.Time)
	day := s.days[e.Time/dayMicros]
	if day == nil {
		day = &wire.AnswersOf{}
		s.days[e.Time/dayMicros] = day
	}
	countAnswer(day, e.Correct)
}

func (s *sums) addToSkill(e *dataplane.Event) {
	skill := s.skills[e.Skill]
	if skill == nil {
		skill = &wire.AnswersOf{Name: strings.Clone(e.Skill)}
		s.skills[skill.Name] = skill
	}
	countAnswer(skill, e.Correct)
}

func countAnswer(of *wire.AnswersOf, right bool) {
	of.Answers++
	if right {
		of.Right++
	}
}

func (s *sums) finish() *wire.DatasetCounts {
	s.endStudent()
	c := &wire.DatasetCounts{
		Answers: s.timeline.Answers, Right: s.timeline.Right, PerStudent: s.perStudent(), Months: []wire.AnswersOf{}, BySkill: s.bySkill(),
	}
	if len(s.days) > 0 {
		c.From = s.from / 1000
		c.To = s.to / 1000
		c.Months = s.byMonth()
	}
	return c
}

func (s *sums) byMonth() (months []wire.AnswersOf) {
	for day := s.from / dayMicros; day <= s.to/dayMicros; day++ {
		name := time.UnixMicro(day * dayMicros).UTC().Format("2006-01")
		if len(months) == 0 || months[len(months)-1].Name != name {
			months = append(months, wire.AnswersOf{Name: name})
		}
		d := s.days[day]
		month := &months[len(months)-1]
		if d != nil {
			month.Answers += d.Answers
			month.Right += d.Right
		}
	}
	return months
}

func (s *sums) bySkill() []wire.AnswersOf {
	all := slices.SortedFunc(maps.Values(s.skills), func(a, b *wire.AnswersOf) int {
		return cmp.Or(cmp.Compare(b.Answers, a.Answers), dataplane.Shortlex(a.Name, b.Name))
	})
	top := make([]wire.AnswersOf, min(len(all), maxSkills))
	for k := range top {
		top[k] = *all[k]
	}
	return top
}

func (s *sums) perStudent() wire.AnswersPerStudent {
	p := wire.AnswersPerStudent{Ranges: []wire.StudentsRange{}}
	lengths := slices.Sorted(maps.Keys(s.students))
	if len(lengths) == 0 { // all students of the dataset were erased
		return p
	}
	p.Least, p.Most = lengths[0], lengths[len(lengths)-1]
	first := bits.Len64(uint64(p.Least))
	for from := int64(1) << (first - 1); from <= p.Most; from *= 2 {
		p.Ranges = append(p.Ranges, wire.StudentsRange{From: from, To: 2*from - 1})
	}
	var all, seen int64
	for _, n := range s.students {
		all += n
	}
	for _, answers := range lengths {
		if 2*seen < all {
			p.Median = answers
		}
		seen += s.students[answers]
		p.Ranges[bits.Len64(uint64(answers))-first].Students += s.students[answers]
	}
	return p
}
