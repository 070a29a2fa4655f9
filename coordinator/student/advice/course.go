// Package advice chooses a student's next question. It starts from the student's progress, adds the opinion of a model
// version, chooses a skill, and then chooses an item of that skill. See DESIGN.md.
package advice

import (
	"cmp"
	"math"
	"slices"

	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
)

// Course is what a model version knows about skills and items. It is immutable. Its maps use progress.Key.
type Course struct {
	skills   *value.Vocabulary // every skill of the model
	names    []string          // by index in skills
	tracing  map[string]wire.Tracing
	ranks    map[string]int // position of each skill in the common order; empty if there is none
	taught   []skillName    // the skills to recommend if a request lists none, in the order of the curriculum
	easiness map[string]float64
	halfLife float64 // in days
}

// skillName is a spelling of a skill, with its progress.Key.
type skillName struct{ name, key string }

func nameOf(skill string) skillName { return skillName{name: skill, key: progress.Key(skill)} }

// NewCourse returns the course of a model with the given skills. If c is nil, the model has no opinion of its own.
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
		halfLife: cmp.Or(c.HalfLife, progress.HalfLife),
	}

	for rank, skill := range c.Skills {
		key := progress.Key(skill.Name)
		if course.knows(skill.Name) {
			course.taught = append(course.taught, nameOf(course.spelling(skill.Name)))
		}
		if skill.Tracing != nil {
			course.tracing[key] = *skill.Tracing
		}
		if c.Ordered && !skill.Unplaced {
			course.ranks[key] = rank
		}
	}
	if len(course.taught) == 0 { // the curriculum lists none of the model's skills
		for _, skill := range skills {
			course.taught = append(course.taught, nameOf(skill))
		}
	}
	return course
}

// Size returns the number of skills and items that the course describes.
func (c *Course) Size() int { return len(c.names) + len(c.easiness) }

func (c *Course) knows(skill string) bool {
	_, known := c.skills.Find(skill)
	return known
}

// spelling returns the model's spelling of a skill. It returns an unknown skill unchanged.
func (c *Course) spelling(skill string) string {
	if k, known := c.skills.Find(skill); known {
		return c.names[k]
	}
	return skill
}

// tracingOf returns the fitted parameters of a skill, or those of progress if none were fitted.
func (c *Course) tracingOf(key string) wire.Tracing {
	if t, fitted := c.tracing[key]; fitted {
		return t
	}
	return progress.Tracing()
}

// sort sorts the skills that the training data places. The other skills keep their positions.
func (c *Course) sort(skills []option) {
	if len(c.ranks) == 0 {
		return
	}
	type placedSkill struct{ position, rank int }
	var placed []placedSkill
	for position := range skills {
		if rank, ok := c.ranks[skills[position].key]; ok {
			placed = append(placed, placedSkill{position: position, rank: rank})
		}
	}
	sorted := slices.Clone(placed)
	slices.SortStableFunc(sorted, func(a, b placedSkill) int { return cmp.Compare(a.rank, b.rank) })
	before := slices.Clone(skills)
	for k := range placed {
		skills[placed[k].position] = before[sorted[k].position]
	}
}

// ForItem returns a skill's parameters for one item. easiness is the item's value in wire.Curriculum.Easiness. On an easy item,
// a correct answer is weaker evidence, and a wrong answer is stronger evidence.
func ForItem(t wire.Tracing, easiness float64, options uint8) wire.Tracing {
	if easiness != 0 {
		oddsRatio := math.Exp(easiness)
		t.Guess = scaleOdds(t.Guess, oddsRatio)
		t.Slip = scaleOdds(t.Slip, 1/oddsRatio)
	}
	return progress.WithOptions(t, options)
}

// scaleOdds multiplies the odds of a probability.
func scaleOdds(p, ratio float64) float64 { return p * ratio / (p*ratio + 1 - p) }
