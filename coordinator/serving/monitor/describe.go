package monitor

import (
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/student/itemreport"
	"cohort/dataplane/support/lru"
)

// experienceCache keeps each student's experience from one segment to the next. An experience is taken out while it changes.
type experienceCache = lru.Cache[experienceKey, *experience]

type experienceKey struct {
	version  int
	timeline string // attempts.Timeline.Key
	trained  string // trainedCounts.hash
}

func newExperienceCache(memory cachesize.Memory) *experienceCache {
	return lru.New(memory.Experience(), func(key experienceKey, x *experience) int64 { return int64(len(key.timeline) + x.bytes()) })
}

// describeEntries sets the circumstances of a student's entries that are not excluded. If trained is not zero, it also rates
// those that name an item and are not corrections. The abilities rest on the whole timeline, and on the easiness in trained.
func (s *Service) describeEntries(version int, trained trainedCounts, timeline *attempts.Timeline, entries []entry) error {
	entriesAt := map[uint64][]*entry{}
	first := timeline.End
	for k := range entries {
		if position, ok := timeline.Positions[entries[k].first]; ok {
			entriesAt[position] = append(entriesAt[position], &entries[k])
			first = min(first, position)
		}
	}
	key := experienceKey{version: version, timeline: timeline.Key, trained: trained.hash}
	student, answers, err := resumeExperience(s.students.Take(key), timeline, first)
	if err != nil {
		return err
	}

	for k := range answers {
		a := &answers[k]
		position := student.end
		isFirst := student.add(a, trained.Counts)
		for _, e := range entriesAt[position] {
			e.circumstances = student.describeLast()
			if trained.Counts != nil && !e.corrects && e.item != "" {
				e.rated = &ratedAnswer{Answer: reportedAnswer(a), seq: e.first, at: a.Time / 1000, first: isFirst}
			}
		}
	}
	setAbilities(&student.firsts, trained.Counts, entries)
	student.trim()
	s.students.Put(key, student)
	return nil
}

// resumeExperience returns the cached experience and the answers since then, if it describes a prefix of the timeline that ends
// at or before the position first. Otherwise it returns a new experience and all answers. cached may be nil.
func resumeExperience(cached *experience, timeline *attempts.Timeline, first uint64) (*experience, []attempts.Answer, error) {
	if cached != nil && cached.end > 0 && cached.end <= first {
		answers, err := timeline.Answers(cached.end-1, timeline.End)
		if err != nil {
			return nil, nil, err
		}
		if answers[0] == cached.last {
			return cached, answers[1:], nil
		}
	}
	answers, err := timeline.Answers(0, timeline.End)
	return &experience{}, answers, err
}

// setAbilities sets the ability of the rated entries that are first answers.
func setAbilities(student *itemreport.Student, trained *itemreport.Counts, entries []entry) {
	var firsts []*ratedAnswer
	var answers []itemreport.Answer
	for k := range entries {
		if rated := entries[k].rated; rated != nil && rated.first {
			firsts = append(firsts, rated)
			answers = append(answers, rated.Answer)
		}
	}
	for k, ability := range student.Abilities(trained, answers) {
		firsts[k].ability = ability
	}
}
