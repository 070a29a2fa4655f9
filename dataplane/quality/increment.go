package quality

import (
	"cmp"
	"slices"
)

// The sample of new answers has the students with the smallest hashes, and the oldest new answers of each.
const (
	maxNewStudents = 1024
	maxNewAnswers  = 512
)

// increment samples the new answers of a dataset: the answers that the baseline lacks.
type increment struct {
	size     int              // maximum number of students
	students []*activeStudent // sorted by hash
}

// activeStudent is a student with new answers.
type activeStudent struct {
	hash     uint64
	isKnown  bool            // false for a new student
	practice []skillOutcomes // the student's answers in the baseline
	ability  ability
	answers  []newAnswer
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

// wants reports whether a student would be sampled.
func (n *increment) wants(hash uint64) bool {
	return len(n.students) < n.size || hash < n.students[n.size-1].hash
}

func (n *increment) add(s *activeStudent) {
	k, _ := slices.BinarySearchFunc(n.students, s, func(a, b *activeStudent) int { return cmp.Compare(a.hash, b.hash) })
	n.students = slices.Insert(n.students, k, s)
	n.students = slices.Delete(n.students, min(len(n.students), n.size), len(n.students))
}

// merge takes over the sample of other students. skills maps their skill numbers to those of n.
func (n *increment) merge(o *increment, skills []uint32) {
	for _, s := range o.students {
		for k := range s.practice {
			s.practice[k].skill = skills[s.practice[k].skill]
		}
		for k := range s.answers {
			s.answers[k].skill = skills[s.answers[k].skill]
		}
		n.add(s)
	}
}

// finish returns the sampled answers with their expectations, oldest first.
func (n *increment) finish(b *Baseline) (all []*newAnswer) {
	for _, s := range n.students {
		s.ability = b.abilityOf(s.practice)
		for k := range s.answers {
			a := &s.answers[k]
			a.student = s
			a.expected, a.isComparable = b.expectedRate(a.itemLevel)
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
func groupBy[K comparable](all []*newAnswer, keyOf func(*newAnswer) K) [][]*newAnswer {
	numbers, sizes := numberGroups(all, keyOf)
	groups := make([][]*newAnswer, len(sizes))
	free := make([]*newAnswer, len(all)) // one allocation for all groups, most of which are tiny
	for k, size := range sizes {
		groups[k] = free[:0:size]
		free = free[size:]
	}
	for n, k := range numbers {
		groups[k] = append(groups[k], all[n])
	}
	return groups
}

// numberGroups numbers the keys in order of first occurrence. It returns each answer's number, and how many answers have each number.
func numberGroups[K comparable](all []*newAnswer, keyOf func(*newAnswer) K) (numbers, sizes []int32) {
	numbers = make([]int32, len(all))
	byKey := map[K]int32{}
	for n, a := range all {
		key := keyOf(a)
		k, ok := byKey[key]
		if !ok {
			k = int32(len(sizes))
			byKey[key] = k
			sizes = append(sizes, 0)
		}
		numbers[n] = k
		sizes[k]++
	}
	return numbers, sizes
}

func groupByStudent(all []*newAnswer) [][]*newAnswer {
	return groupBy(all, func(a *newAnswer) *activeStudent { return a.student })
}

func selectAnswers(all []*newAnswer, keep func(*newAnswer) bool) []*newAnswer {
	return slices.DeleteFunc(slices.Clone(all), func(a *newAnswer) bool { return !keep(a) })
}
