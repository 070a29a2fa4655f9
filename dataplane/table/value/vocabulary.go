package value

import (
	"strings"

	"cohort/dataplane"
)

// Vocabulary looks up the names that a model was trained with, even if a log or a request writes them differently.
type Vocabulary struct {
	exact        map[string]int // index of each name, exactly as used in training
	forms        map[string]int // index of the first name with each normal form
	wholeNumbers bool           // all names are whole numbers, or combinations of them
}

// NewVocabulary returns a vocabulary that numbers the names from 0.
func NewVocabulary(names []string) *Vocabulary {
	v := &Vocabulary{
		exact:        make(map[string]int, len(names)),
		forms:        make(map[string]int, len(names)),
		wholeNumbers: areNumbers(names),
	}
	for k, name := range names {
		v.exact[name] = k
		form := v.normalForm(name)
		if _, taken := v.forms[form]; !taken {
			v.forms[form] = k
		}
	}
	return v
}

// Find returns the index of a name. It tries an exact match first, so a model that was trained with two forms of a name
// still distinguishes them.
func (v *Vocabulary) Find(name string) (k int, known bool) {
	k, known = v.exact[name]
	if !known {
		k, known = v.forms[v.normalForm(name)]
	}
	return k, known
}

// normalForm returns the normal form of a name in this vocabulary.
func (v *Vocabulary) normalForm(name string) string {
	name = Name(name)
	if v.wholeNumbers {
		return withoutAnyDecimals(name)
	}
	return name
}

// areNumbers reports whether names are all whole numbers, or combinations of them such as 12+45.
func areNumbers(names []string) bool {
	for _, name := range names {
		if !WholeNumbers(strings.Split(name, dataplane.SkillsBetween)) {
			return false
		}
	}
	return true
}

// withoutAnyDecimals applies WithoutDecimals to a name, or to each skill of a combined name. It returns 12 for 12.0. A
// combined name with decimals is also sorted again, so 45+12.0 becomes 12+45.
func withoutAnyDecimals(name string) string {
	if !strings.Contains(name, dataplane.SkillsBetween) || !strings.Contains(name, ".") {
		return WithoutDecimals(name)
	}
	parts := strings.Split(name, dataplane.SkillsBetween)
	for k, part := range parts {
		parts[k] = WithoutDecimals(part)
	}
	return dataplane.CombineSkills(parts)
}
