package value

import (
	"strings"

	"cohort/dataplane"
)

// Vocabulary finds the names that a model was trained with, also if a log or a request writes them
// differently.
type Vocabulary struct {
	exact        map[string]int // number of each name as it was trained with
	forms        map[string]int // number of the first name with this normal form
	wholeNumbers bool           // all names are whole numbers, or combinations of them
}

// NewVocabulary returns a vocabulary that numbers the names from 0 on.
func NewVocabulary(names []string) *Vocabulary {
	v := &Vocabulary{exact: make(map[string]int, len(names)), forms: make(map[string]int, len(names)), wholeNumbers: areNumbers(names)}
	for k, name := range names {
		v.exact[name] = k
		if _, taken := v.forms[v.normalForm(name)]; !taken {
			v.forms[v.normalForm(name)] = k
		}
	}
	return v
}

// Find returns the number of a name. It looks for the exact name first: a model whose vocabulary
// has two forms of one name continues to distinguish them.
func (v *Vocabulary) Find(name string) (k int, known bool) {
	if k, known = v.exact[name]; !known {
		k, known = v.forms[v.normalForm(name)]
	}
	return k, known
}

// normalForm returns the normal form of a name in this vocabulary.
func (v *Vocabulary) normalForm(name string) string {
	if name = Name(name); v.wholeNumbers {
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

// withoutAnyDecimals returns 12 for 12.0, and 12+45 for 45+12.0.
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
