package monitor

import (
	"hash/maphash"
	"slices"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/itemreport"
	"cohort/dataplane/support/capacity"
	"cohort/dataplane/table/value"
	"cohort/dkt/metric"
)

// circumstances describes a student's history before the submission that has an answer.
type circumstances struct {
	earlierGroup int8 // bucket for the number of earlier answers; an index in metric.EarlierGroups
	pauseGroup   int8 // bucket for the time since the previous answer on the skill; an index in metric.PauseGroups
	isRepeat     bool // the student had answered the same question before
	isOpening    bool // the answer is part of the student's first submission
}

// experience summarizes a student's answers, so that describing the next answer does not need to read them again. The zero
// value has seen no answer.
type experience struct {
	end         uint64 // number of answers
	last        attempts.Answer
	items       hashSet
	lastOnSkill map[uint64]int64 // by hashName: submitted.date of the last answer before the current submission
	submission  []submitted      // the answers that are simultaneous with the last answer
	firsts      itemreport.Student
}

// submitted is an answer of the current submission.
type submitted struct {
	skill, item uint64 // see hashName; item is 0 if the answer names none
	date        int64  // Unix milliseconds; 0 if unknown
	isFirst     bool   // it is the student's first answer to the item
}

var nameSeed = maphash.MakeSeed() //nolint:gochecknoglobals // constant within a process, which the hashes never leave

func hashName(name string) uint64 { return maphash.String(nameSeed, name) }

// add adds the student's next answer, and reports whether it is the first to its item. Abilities can be estimated only if trained
// is never nil.
func (x *experience) add(a *attempts.Answer, trained *itemreport.Counts) (isFirst bool) {
	if !a.Is(x.last.Moment) {
		x.endSubmission()
	}
	added := submitted{skill: hashName(value.Name(a.Skill))}
	if value.IsPlausibleDate(a.Time) {
		added.date = a.Time / 1000
	}
	if item := value.ID(a.Item); item != "" {
		added.item = hashName(item)
		added.isFirst = x.items.add(added.item)
	}
	if added.isFirst && trained != nil {
		x.firsts.Add(trained, reportedAnswer(a))
	}
	x.submission = append(x.submission, added)
	x.last = *a
	x.end++
	return added.isFirst
}

func reportedAnswer(a *attempts.Answer) itemreport.Answer {
	return itemreport.Answer{Item: a.Item, Skill: a.Skill, Correct: a.Correct}
}

func (x *experience) endSubmission() {
	if x.lastOnSkill == nil {
		x.lastOnSkill = map[uint64]int64{}
	}
	for _, a := range x.submission {
		x.lastOnSkill[a.skill] = a.date
	}
	x.submission = x.submission[:0]
}

// describeLast returns the circumstances of the last answer.
func (x *experience) describeLast() circumstances {
	last := x.submission[len(x.submission)-1]
	earlier := int(x.end) - len(x.submission)
	introducesItem := func(a submitted) bool { return a.isFirst && a.item == last.item }
	c := circumstances{
		earlierGroup: metric.EarlierGroup(earlier),
		pauseGroup:   metric.FirstOnSkill,
		isRepeat:     last.item != 0 && !slices.ContainsFunc(x.submission, introducesItem),
		isOpening:    earlier == 0,
	}
	if previous, ok := x.lastOnSkill[last.skill]; ok {
		askedAt := last.date
		if askedAt != 0 {
			askedAt -= x.last.Elapsed
		}
		c.pauseGroup = metric.PauseGroup(previous, askedAt)
	}
	return c
}

// trim frees unused memory.
func (x *experience) trim() {
	x.firsts.Trim()
	for k := range x.items {
		x.items[k] = capacity.Trim(x.items[k])
	}
}

// bytes returns the approximate memory usage.
func (x *experience) bytes() int {
	const fixedBytes, elementBytes = 2000, 32
	return fixedBytes + x.items.bytes() + x.firsts.Bytes() + elementBytes*(len(x.lastOnSkill)+cap(x.submission))
}

// hashSet is a set of hashes in sorted lists. It takes less than half the memory of a map.
type hashSet [16][]uint64

func (s *hashSet) add(hash uint64) (isNew bool) {
	list := &s[hash%uint64(len(s))]
	index, found := slices.BinarySearch(*list, hash)
	if !found {
		*list = slices.Insert(*list, index, hash)
	}
	return !found
}

func (s *hashSet) bytes() (size int) {
	for _, list := range s {
		size += 8 * cap(list)
	}
	return size
}
