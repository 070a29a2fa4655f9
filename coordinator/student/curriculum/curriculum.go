// Package curriculum derives a wire.Curriculum from training data: the order in which students met the skills, the
// parameters of knowledge tracing, and the easiness of items. Package advice uses the result.
package curriculum

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// minSkillAnswers is the number of answers below which a skill is left out of the curriculum.
const minSkillAnswers = 20

// Fit returns the curriculum of a dataset. If withTracing is false, it has only the skills and their order.
func Fit(ctx context.Context, b lake.Blobs, dataset string, withTracing bool) (*wire.Curriculum, error) {
	s, err := readSample(ctx, b, dataset)
	if err != nil {
		return nil, fmt.Errorf("derive the curriculum: %w", err)
	}
	return s.fit(withTracing), nil
}

// fit derives the curriculum from the sample. It leaves out the skills with fewer than minSkillAnswers answers. If
// withTracing is false, the curriculum has only the skills and their order.
func (s *sample) fit(withTracing bool) *wire.Curriculum {
	var names []string
	for _, name := range slices.SortedFunc(maps.Keys(s.skills), dataplane.Shortlex) {
		if s.skills[name].answers >= minSkillAnswers {
			names = append(names, name)
		}
	}
	c := &wire.Curriculum{Skills: []wire.CurriculumSkill{}}
	names, c.Ordered = commonOrder(names, s.paths)
	if withTracing {
		c.Easiness = s.fitEasiness()
	}
	for _, name := range names {
		skill := wire.CurriculumSkill{Name: name, Unplaced: c.Ordered && !s.placesSkill(name)}
		if withTracing {
			skill.Tracing = fitTracing(s.skills[name].sequences)
		}
		c.Skills = append(c.Skills, skill)
	}
	if withTracing {
		c.HalfLife = s.fitHalfLife(c) // needs the tracing parameters and the easiness
	}
	return c
}

// minPlacingStudents is the number of students who must have met a skill to give it a place in the order. A few students may
// just have come back to a skill that the author has inserted.
const minPlacingStudents = 20

// placesSkill reports whether enough students have met a skill to tell its place. In a small course, half of them are enough.
func (s *sample) placesSkill(name string) bool {
	return len(s.skills[name].sequences) >= min(minPlacingStudents, len(s.paths)/2)
}

// roundToHundredths keeps two decimals, which is more than the estimates support, and keeps the manifest short.
func roundToHundredths(x float64) float64 { return math.Round(100*x) / 100 }

// maxSample is the number of events after which no further student is read. A few numbers per skill need no more.
const maxSample = 500_000

// errSampleFull stops the reading of a dataset.
var errSampleFull = errors.New("the sample is full")

// readSample reads the first students of a dataset. They are a pseudo-random sample, because their IDs are masked.
func readSample(ctx context.Context, b lake.Blobs, dataset string) (*sample, error) {
	s := &sample{skills: map[string]*skillSample{}}
	var events []dataplane.Event // of the current student
	eventCount := 0
	err := lake.ReadEvents(ctx, b, dataset, func(e dataplane.Event) error {
		isNextStudent := len(events) > 0 && e.Student != events[0].Student
		if isNextStudent {
			s.addStudent(progress.AnswersOf(events))
			events = events[:0]
			if eventCount >= maxSample {
				return errSampleFull
			}
		}
		eventCount++
		events = append(events, e)
		return nil
	})
	if err != nil && !errors.Is(err, errSampleFull) {
		return nil, err
	}
	s.addStudent(progress.AnswersOf(events))
	return s, nil
}
