// Package advice chooses a student's next question. It follows the student's knowledge of each skill, chooses a skill,
// and then chooses an item of that skill. See DESIGN.md.
package advice

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// DefaultHalfLife is the value of wire.Curriculum.HalfLife if the training data does not determine it.
const DefaultHalfLife = 60

// DefaultTracing returns the parameters of a skill for which none were fitted. With them, three correct answers in a row
// are enough to move on.
func DefaultTracing() wire.Tracing {
	return wire.Tracing{Prior: 0.25, Learn: 0.15, Guess: 0.25, Slip: 0.1}
}

// Course is what the policy knows about the skills and items of a model version. It is immutable.
type Course struct {
	skills   *value.Vocabulary // every skill of the model
	names    []string          // by index in skills
	tracing  map[string]wire.Tracing
	ranks    map[string]int // position of each skill in the common order; empty if there is none
	taught   []string
	easiness map[string]float64
	halfLife float64 // in days
}

// NewCourse returns the course of a model with the given skills. If c is nil, all parameters are the defaults.
func NewCourse(skills []string, c *wire.Curriculum) *Course {
	if c == nil {
		c = &wire.Curriculum{}
	}
	course := &Course{
		skills:   value.NewVocabulary(skills),
		names:    skills,
		tracing:  map[string]wire.Tracing{},
		ranks:    map[string]int{},
		easiness: c.Easiness,
		halfLife: cmp.Or(c.HalfLife, DefaultHalfLife),
	}

	for rank, skill := range c.Skills {
		key := course.keyOf(skill.Name)
		if _, known := course.skills.Find(skill.Name); known {
			course.taught = append(course.taught, key)
		}
		if skill.Tracing != nil {
			course.tracing[key] = *skill.Tracing
		}
		if c.Ordered {
			course.ranks[key] = rank
		}
	}
	if len(course.taught) == 0 { // the curriculum lists none of the model's skills
		course.taught = skills
	}
	return course
}

// Taught returns the skills that are recommended if a request lists none, in the order of the curriculum. The caller
// must not change the result.
func (c *Course) Taught() []string { return c.taught }

// Size returns the number of skills and items that the course describes.
func (c *Course) Size() int { return len(c.names) + len(c.easiness) }

// keyOf returns a name that is the same for all spellings of a skill. It is the model's spelling if the model knows the
// skill.
func (c *Course) keyOf(skill string) string {
	if k, known := c.skills.Find(skill); known {
		return c.names[k]
	}
	return value.ID(skill)
}

// tracingOf returns the fitted parameters of a skill, or the defaults if none were fitted. key is a result of keyOf.
func (c *Course) tracingOf(key string) wire.Tracing {
	if t, fitted := c.tracing[key]; fitted {
		return t
	}
	return DefaultTracing()
}

// Sort sorts skills into the order of the curriculum. Skills that it does not order come last, and keep their order.
func (c *Course) Sort(skills []string) {
	if len(c.ranks) == 0 {
		return
	}
	ranks := make(map[string]int, len(skills))
	for _, skill := range skills {
		rank, ordered := c.ranks[c.keyOf(skill)]
		if !ordered {
			rank = len(c.ranks)
		}
		ranks[skill] = rank
	}
	slices.SortStableFunc(skills, func(a, b string) int { return cmp.Compare(ranks[a], ranks[b]) })
}
