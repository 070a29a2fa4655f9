package gateway

import (
	"slices"
)

// unlistedDependents returns, in sorted order, the skills that have prerequisites but are neither candidates nor
// prerequisites themselves. They are sent to the model only to detect misspelt names.
func (c *chooser) unlistedDependents() (names []string) {
	if len(c.After) == 0 {
		return nil
	}
	listed := make(map[string]bool, len(c.candidates))
	for _, q := range c.candidates {
		listed[q.Skill] = true
	}
	for skill, needs := range c.After {
		_, isPrerequisite := slices.BinarySearch(c.prerequisites, skill)
		if len(needs) > 0 && !listed[skill] && !isPrerequisite {
			names = append(names, skill)
		}
	}
	slices.Sort(names)
	return names
}

// noteUnknown records the skills that the model does not know, given the indexes of their questions in c.asked.
func (c *chooser) noteUnknown(indexes []int) {
	c.unknown = make(map[string]bool, len(indexes))
	for _, k := range indexes {
		if k < len(c.asked) {
			c.unknown[c.asked[k].Skill] = true
		}
	}
}

// unknownSkills returns the skills of the request that the model does not know, in the order of c.asked. p is as
// in choose.
func (c *chooser) unknownSkills(p []float64) (names []string) {
	seen := map[string]bool{}
	for k, q := range c.asked {
		isUnknown := p[k] < 0 || c.unknown[q.Skill]
		if isUnknown && !seen[q.Skill] {
			seen[q.Skill] = true
			names = append(names, q.Skill)
		}
	}
	return names
}
