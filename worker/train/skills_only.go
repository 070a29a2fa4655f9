package train

import (
	"slices"

	"cohort/dataplane/featurelevel"
)

// skillsOnly reports whether the model reads items but the data has no item names.
func (c *Corpus) skillsOnly() bool {
	return c.ItemNames != nil && !slices.ContainsFunc(c.ItemNames, func(name string) bool { return name != "" })
}

// checkSkillsOnly returns a *model.InputError if this version of the stage requires items but the data has no item
// names.
func (c *Corpus) checkSkillsOnly(level int) error {
	if c.skillsOnly() && level < featurelevel.SkillsOnly {
		return inputf("the data has no items, and model.kind rekt requires items until the cluster upgrade is finished; " +
			"run cohort operator upgrade, or set model.kind: dkt")
	}
	return nil
}
