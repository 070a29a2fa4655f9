package quality

import (
	"cmp"
	"slices"

	"cohort/dataplane"
)

// The sample of new answers has the students with the smallest hashes, and the oldest new answers of each.
const (
	maxNewStudents = 1024
	maxNewAnswers  = 512
)

// increment samples the new answers of a dataset: the answers that the baseline lacks.
type increment struct {
	baseline *Baseline
	dated    bool             // the baseline's times are real dates
	students []*activeStudent // sorted by hash

	id      string // of the current student
	current *activeStudent
	// The current student's numbers of answers by skill: in the new dataset so far, and in the baseline and after it.
	seen, continued map[uint32]uint32
}

// activeStudent is a student with new answers.
type activeStudent struct {
	hash    uint64
	known   *knownStudent // nil for a new student
	ability ability
	answers []newAnswer
}

type newAnswer struct {
	itemLevel
	student      *activeStudent
	time         int64
	expected     float64 // see Baseline.expectedRate
	isComparable bool
	correct      bool
	magnitude    uint8 // see magnitudeOf
}

func (a *newAnswer) outcome() float64 { return float64(oneIf(a.correct)) }

// add takes the next event of the new dataset.
func (n *increment) add(e *dataplane.Event, skill uint32) {
	if n.current == nil || e.Student != n.id {
		n.endStudent()
		n.beginStudent(e)
	}
	s := n.current
	earlier := n.countPractice(e, skill)
	if len(s.answers) == maxNewAnswers || (s.known != nil && s.known.has(e)) {
		return
	}
	key := itemLevel{hashText(e.Item), skillLevel{skill, practiceLevel(earlier)}}
	s.answers = append(s.answers, newAnswer{itemLevel: key, student: s, time: e.Time, correct: e.Correct, magnitude: magnitudeOf(e.Elapsed)})
}

// countPractice counts an answer, and returns the student's number of earlier answers on its skill. After the last
// accepted answer, it continues the baseline's count, because a sliding window may have dropped those answers.
func (n *increment) countPractice(e *dataplane.Event, skill uint32) uint32 {
	counts := n.seen
	if known := n.current.known; known != nil && e.Time > known.last {
		counts = n.continued
	}
	counts[skill]++
	return counts[skill] - 1
}

func (n *increment) beginStudent(first *dataplane.Event) {
	n.id = first.Student
	n.current = &activeStudent{hash: studentHash(first.Student)}
	clear(n.seen)
	clear(n.continued)
	known := n.baseline.students[n.current.hash]
	hasGainedDates := !n.dated && n.baseline.limits.isDate(first.Time) // the whole history would seem to follow itself
	if known == nil || hasGainedDates {
		return
	}
	n.current.known = known
	slices.Sort(known.answers)
	for _, s := range known.skills {
		n.continued[s.skill] = s.n
	}
}

// has reports whether the baseline has an answer. beginStudent must have sorted s.answers.
func (s *knownStudent) has(e *dataplane.Event) bool {
	_, found := slices.BinarySearch(s.answers, uint32(answerKey(e)))
	return found
}

func (n *increment) endStudent() {
	s := n.current
	n.current = nil
	if s == nil || len(s.answers) == 0 {
		return
	}
	k, _ := slices.BinarySearchFunc(n.students, s, func(a, b *activeStudent) int { return cmp.Compare(a.hash, b.hash) })
	n.students = slices.Insert(n.students, k, s)
	n.students = n.students[:min(len(n.students), maxNewStudents)]
}

// finish returns the sampled answers with their expectations, oldest first.
func (n *increment) finish() (all []*newAnswer) {
	n.endStudent()
	for _, s := range n.students {
		if s.known != nil {
			s.ability = n.baseline.abilityOf(s.known)
		}
		for k := range s.answers {
			a := &s.answers[k]
			a.expected, a.isComparable = n.baseline.expectedRate(a.itemLevel)
			all = append(all, a)
		}
	}
	slices.SortStableFunc(all, func(a, b *newAnswer) int { return cmp.Compare(a.time, b.time) })
	return all
}

// A period is a part of the new answers that is tested by itself.
type period struct {
	name    string
	answers []*newAnswer
}

// periodsOf returns all new answers, each day's answers, and growing numbers of the oldest answers. The baseline stays
// the same while runs fail, so later runs test the same periods again, and good nights do not dilute a broken night.
func periodsOf(all []*newAnswer, dated bool) []period {
	const shortest = 200
	periods := []period{{"in the new answers", all}}
	if dated {
		for _, answers := range groupBy(all, func(a *newAnswer) int64 { return a.time / day }) {
			periods = append(periods, period{"on " + formatDate(answers[0].time), answers})
		}
	}
	for n := shortest; n < len(all); n += n / 3 {
		periods = append(periods, period{"in the oldest new answers", all[:n]})
	}
	return periods
}

// groupBy returns the groups in order of first occurrence, so that sums over them are reproducible.
func groupBy[K comparable](all []*newAnswer, keyOf func(*newAnswer) K) (groups [][]*newAnswer) {
	position := map[K]int{}
	for _, a := range all {
		key := keyOf(a)
		k, ok := position[key]
		if !ok {
			k = len(groups)
			position[key] = k
			groups = append(groups, nil)
		}
		groups[k] = append(groups[k], a)
	}
	return groups
}

func groupByStudent(all []*newAnswer) [][]*newAnswer {
	return groupBy(all, func(a *newAnswer) *activeStudent { return a.student })
}

func selectAnswers(all []*newAnswer, keep func(*newAnswer) bool) []*newAnswer {
	return slices.DeleteFunc(slices.Clone(all), func(a *newAnswer) bool { return !keep(a) })
}
