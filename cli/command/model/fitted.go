package model

import (
	"cohort/cli/report"
	"cohort/coordinator/wire"
)

// summarizeFitted returns nil if c is nil.
func summarizeFitted(c *wire.Curriculum) *report.FittedSummary {
	if c == nil {
		return nil
	}
	s := &report.FittedSummary{Ordered: c.Ordered, Skills: len(c.Skills), HalfLife: c.HalfLife, Items: len(c.Easiness)}
	for _, skill := range c.Skills {
		if skill.Unplaced {
			s.Unplaced++
		}
		if skill.Tracing != nil {
			s.AddTracing(*skill.Tracing)
		}
	}
	return s
}
