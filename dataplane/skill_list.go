package dataplane

import (
	"encoding/json"
	"strings"
)

// SkillList holds the skills of a question that has several. In JSON it is a list of names. Unlike a slice, it is
// comparable. Unlike a combined name such as "12+45", it can hold names that contain "+".
type SkillList string

// skillSeparator separates the names in a SkillList. A valid name has no zero byte.
const skillSeparator = "\x00"

// NewSkillList returns a list of the distinct names, in the given order.
func NewSkillList(names ...string) SkillList {
	var distinct []string
	seen := map[string]bool{}
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			distinct = append(distinct, name)
		}
	}
	return SkillList(strings.Join(distinct, skillSeparator))
}

// Names returns the skills in the list.
func (l SkillList) Names() []string {
	if l == "" {
		return nil
	}
	return strings.Split(string(l), skillSeparator)
}

// Combined returns the name of the skills' combination; see CombineSkills.
func (l SkillList) Combined() string { return CombineSkills(l.Names()) }

// MarshalJSON implements json.Marshaler.
func (l SkillList) MarshalJSON() ([]byte, error) { return json.Marshal(l.Names()) }

// UnmarshalJSON implements json.Unmarshaler.
func (l *SkillList) UnmarshalJSON(text []byte) error {
	var names []string
	err := json.Unmarshal(text, &names)
	*l = NewSkillList(names...)
	return err
}
