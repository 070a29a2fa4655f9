package rating

import (
	"strconv"
	"strings"

	"cohort/dataplane/table/value"
	"cohort/dkt/checkpoint"
)

// Easiness returns what a question adds to a logit, given the sums of the prediction errors on its skill and on its
// item. An item without answers is as easy as its skill, and moves towards its own estimate with each answer.
func Easiness(skill, item checkpoint.Question) float32 {
	ofSkill := skill.Correction()
	// The item's errors are also in the skill's sums, so remove the part that the skill's correction explains.
	item.Excess -= int64(float64(ofSkill) * float64(item.Variance))
	return ofSkill + item.Correction()
}

// skillPrefix begins the keys of skills among the live statistics of items. No item's name can contain it.
const skillPrefix = "\x00"

// SkillKey returns the key of a skill in checkpoint.LearnedSums. It is ASCII, so value.Name does not change it.
func SkillKey(skill string) string { return skillPrefix + strconv.QuoteToASCII(value.Name(skill)) }

// IsSkillKey reports whether a key of checkpoint.LearnedSums belongs to a skill instead of an item.
func IsSkillKey(key string) bool { return strings.HasPrefix(key, skillPrefix) }
