// Package curriculum derives a wire.Curriculum from training data: the order in which students met the skills, the
// parameters of knowledge tracing, and the easiness of items. Package advice uses the result.
package curriculum

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/parallel"
)

// minSkillAnswers is the number of answers below which a skill is left out of the curriculum.
const minSkillAnswers = 20

// Fit returns the curriculum of a dataset. The number of threads does not affect the result.
func Fit(ctx context.Context, b lake.Blobs, dataset string, threads int) (*wire.Curriculum, error) {
	s, err := readSample(ctx, b, dataset, threads)
	if err != nil {
		return nil, fmt.Errorf("derive the curriculum: %w", err)
	}
	return s.fit(threads), nil
}

// fit derives the curriculum from the sample. It leaves out the skills with fewer than minSkillAnswers answers.
func (s *sample) fit(threads int) *wire.Curriculum {
	var names []string
	for _, name := range slices.SortedFunc(maps.Keys(s.skills), dataplane.Shortlex) {
		if s.skills[name].answers >= minSkillAnswers {
			names = append(names, name)
		}
	}
	c := &wire.Curriculum{Skills: []wire.CurriculumSkill{}}
	names, c.Ordered = commonOrder(names, s.paths)
	for _, name := range names {
		c.Skills = append(c.Skills, wire.CurriculumSkill{Name: name, Unplaced: c.Ordered && !s.placesSkill(name)})
	}

	// The easiness is the longest task, so it starts first.
	tasks := []func(){func() { c.Easiness = s.fitEasiness() }}
	for k, name := range names {
		tasks = append(tasks, func() { c.Skills[k].Tracing = fitTracing(s.skills[name].sequences) })
	}
	parallel.Chunks(threads, len(tasks), 1, func(k, _ int) { tasks[k]() })
	c.HalfLife = s.fitHalfLife(c) // needs the tracing parameters and the easiness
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
