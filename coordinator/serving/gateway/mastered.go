package gateway

import (
	"cmp"

	"cohort/coordinator/wire"
)

// heedPromise prepares the choice for a model that promises a share of right answers; 0: it promises none. A bound of the
// request comes before the promise.
func (c *choice) heedPromise(right float64) {
	c.promised = c.Mastered == 0 && right > 0
	c.Mastered = cmp.Or(c.Mastered, defaultMastered)
}

// isMastered reports whether a needed skill counts as mastered. What the model promises comes first; where it can't say, the
// mastery decides, so that a skill never waits for what no answer can bring.
func (c *choice) isMastered(m wire.Mastery) bool {
	if c.promised && (m.Mastered == wire.Mastered || m.Mastered == wire.NotMastered) {
		return m.Mastered == wire.Mastered
	}
	return m.P >= c.Mastered
}

// neededSkill describes a skill that is not mastered yet.
func (c *choice) neededSkill(name string, m wire.Mastery) wire.NeededSkill {
	n := wire.NeededSkill{Skill: name, Mastery: &m.P}
	if c.promised && m.Mastered == wire.NotMastered {
		n.Mastered = m.Mastered
	}
	return n
}
