package cli

import (
	"fmt"

	"cohort/coordinator/wire"
)

// fittedSummary summarises the parameters that a version has fitted for choosing the next question.
type fittedSummary struct {
	Ordered  bool         `json:"ordered"`
	Skills   int          `json:"skills"`
	Unplaced int          `json:"unplaced_skills"`
	Traced   int          `json:"fitted_skills"`
	Min      wire.Tracing `json:"min,omitzero"` // over the fitted skills
	Max      wire.Tracing `json:"max,omitzero"`
	HalfLife float64      `json:"half_life_days,omitempty"`
	Items    int          `json:"items"`
}

// summarizeFitted returns nil if c is nil.
func summarizeFitted(c *wire.Curriculum) *fittedSummary {
	if c == nil {
		return nil
	}
	s := &fittedSummary{Ordered: c.Ordered, Skills: len(c.Skills), HalfLife: c.HalfLife, Items: len(c.Easiness)}
	for _, skill := range c.Skills {
		if skill.Unplaced {
			s.Unplaced++
		}
		if skill.Tracing != nil {
			s.addTracing(*skill.Tracing)
		}
	}
	return s
}

func (s *fittedSummary) addTracing(t wire.Tracing) {
	if s.Traced == 0 {
		s.Min = t
	}
	s.Traced++
	lo, hi := s.Min, s.Max
	s.Min = wire.Tracing{Prior: min(lo.Prior, t.Prior), Learn: min(lo.Learn, t.Learn), Guess: min(lo.Guess, t.Guess), Slip: min(lo.Slip, t.Slip)}
	s.Max = wire.Tracing{Prior: max(hi.Prior, t.Prior), Learn: max(hi.Learn, t.Learn), Guess: max(hi.Guess, t.Guess), Slip: max(hi.Slip, t.Slip)}
}

// rows returns the summary as rows of the table of "model show".
func (s *fittedSummary) rows() [][]string {
	order := "no common order in the training data"
	if s.Ordered {
		order = "fitted for " + plural(s.Skills-s.Unplaced, "skill")
	}
	halfLife := "default"
	if s.HalfLife > 0 {
		halfLife = roundNumber(s.HalfLife) + " days"
	}
	return [][]string{
		{"skill order", order},
		{"tracing", s.describeTracing()},
		{"half-life", halfLife},
		{"item easiness", "fitted for " + plural(s.Items, "item")},
	}
}

func (s *fittedSummary) describeTracing() string {
	if s.Traced == 0 {
		return "default"
	}
	lo, hi := s.Min, s.Max
	return fmt.Sprintf("fitted for %s: prior %.2f-%.2f, learn %.2f-%.2f, guess %.2f-%.2f, slip %.2f-%.2f",
		plural(s.Traced, "skill"), lo.Prior, hi.Prior, lo.Learn, hi.Learn, lo.Guess, hi.Guess, lo.Slip, hi.Slip)
}
