package curriculum

import (
	"context"
	"errors"

	"cohort/coordinator/student/progress"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/parallel"
)

// maxSequence is the number of a student's first answers on a skill that are kept. Later answers say little about learning.
const maxSequence = 30

// sample holds the answers of some students, by skill.
type sample struct {
	skills map[string]*skillSample
	paths  [][]string // for each student, the skills in the order in which the student met them
}

type skillSample struct {
	answers   int
	sequences [][]answer // one for each student who has practised the skill
}

type answer struct {
	item    string // normalized with progress.Key
	at      int64  // Unix milliseconds; 0 if unknown
	correct bool
	options uint8
}

const (
	// maxSample is the number of events after which no further student is read. A few numbers per skill need no more.
	maxSample = 500_000
	// eventsAtOnce is the approximate number of events that wait in memory to be assessed together.
	eventsAtOnce = 1 << 14
)

// errSampleFull stops the reading of a dataset.
var errSampleFull = errors.New("the sample is full")

// readSample reads the first students of a dataset. They are a pseudo-random sample, because their IDs are masked.
func readSample(ctx context.Context, b lake.Blobs, dataset string, threads int) (*sample, error) {
	s := &sample{skills: map[string]*skillSample{}}
	var events []dataplane.Event // of the students who have not been added yet
	eventCount := 0
	err := lake.ReadEvents(ctx, b, dataset, func(e dataplane.Event) error {
		isNextStudent := len(events) > 0 && e.Student != events[len(events)-1].Student
		if isNextStudent && eventCount >= maxSample {
			return errSampleFull
		}
		if isNextStudent && len(events) >= eventsAtOnce {
			s.addStudents(threads, splitByStudent(events))
			events = events[:0]
		}
		eventCount++
		events = append(events, e)
		return nil
	})
	if err != nil && !errors.Is(err, errSampleFull) {
		return nil, err
	}
	s.addStudents(threads, splitByStudent(events))
	return s, nil
}

func splitByStudent(events []dataplane.Event) (students [][]dataplane.Event) {
	first := 0
	for k := range events {
		if k+1 == len(events) || events[k+1].Student != events[k].Student {
			students = append(students, events[first:k+1])
			first = k + 1
		}
	}
	return students
}

// practice is a student's evidence on one skill.
type practice struct {
	skill    string
	answers  int
	sequence []answer // the first maxSequence answers
}

// addStudents adds students, given the events of each.
func (s *sample) addStudents(threads int, students [][]dataplane.Event) {
	practices := make([][]practice, len(students))
	parallel.Chunks(threads, len(students), 1, func(k, _ int) { practices[k] = practiceOf(progress.AnswersOf(students[k])) })
	for _, ofStudent := range practices {
		s.addStudent(ofStudent)
	}
}

func (s *sample) addStudent(practices []practice) {
	path := make([]string, len(practices))
	for k, p := range practices {
		path[k] = p.skill
		skill := s.skills[p.skill]
		if skill == nil {
			skill = &skillSample{}
			s.skills[p.skill] = skill
		}
		skill.answers += p.answers
		skill.sequences = append(skill.sequences, p.sequence)
	}
	s.paths = append(s.paths, path)
}

// practiceOf returns those of a student's answers that are evidence, for each skill in the order in which the student met it.
func practiceOf(answers []progress.Answer) (practices []practice) {
	var record progress.Record
	places := map[string]int{} // index in practices, by skill
	for k := range answers {
		a := &answers[k]
		record.Add(a, func(u progress.Update) {
			skill := &record.Skills()[u.Index]
			if !u.IsEvidence || skill.IsCombination {
				return
			}
			place, wasMet := places[skill.Name]
			if !wasMet {
				place = len(practices)
				places[skill.Name] = place
				practices = append(practices, practice{skill: skill.Name})
			}
			practices[place].add(a)
		})
	}
	return practices
}

func (p *practice) add(a *progress.Answer) {
	p.answers++
	if len(p.sequence) < maxSequence {
		p.sequence = append(p.sequence, answer{item: progress.Key(a.Item), at: a.Date(), correct: a.Correct, options: a.Options})
	}
}
