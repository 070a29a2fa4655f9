package table

import (
	"context"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/value"
)

// maxSkillName is the maximum length of a display name in bytes. Longer names are truncated.
const maxSkillName = 200

// Position is the place of an answer in time. Order separates answers that have the same time.
type Position struct{ Time, Order int64 }

// PositionOf returns the position of an event's answer.
func PositionOf(e *dataplane.Event) Position { return Position{e.Time, e.Order} }

// Before reports whether p is earlier than o.
func (p Position) Before(o Position) bool {
	return p.Time < o.Time || (p.Time == o.Time && p.Order < o.Order)
}

// skillName is the display name in a skill's newest answer.
type skillName struct {
	name string // empty if the answer belongs to an earlier extraction; see NoteEarlierAnswer
	at   Position
}

// noteSkillNames records the display names in the row that Event converted last. A row with several skills is ignored
// unless it has one name per skill.
func (m *Mapper) noteSkillNames(text string, at Position) {
	if text == "" {
		return
	}
	if len(m.skills) == 1 {
		m.nameSkill(m.skills[0], text, at)
		return
	}
	names := m.splitNames(text)
	if len(names) != len(m.skills) {
		return
	}
	for k, name := range names {
		m.nameSkill(m.skills[k], name, at)
	}
}

// splitNames splits text in the same way as a skill cell, without changing m.skills.
func (m *Mapper) splitNames(text string) []string {
	skills := m.skills
	defer func() { m.skills = skills }()
	m.skills = nil
	if fault := m.splitSkills(text); fault != nil {
		return nil
	}
	return m.skills
}

// nameSkill records the name that an answer gives to a skill, unless a newer answer has named the skill. Among answers
// at the same position, the name that sorts last wins, so that the order of the rows does not matter.
func (m *Mapper) nameSkill(skill, text string, at Position) {
	known := m.nameOf(skill)
	if known != nil && at.Before(known.at) {
		return
	}
	if known != nil && text == known.name { // fast path: the name is unchanged
		known.at = at
		return
	}
	name := m.cleanSkillName(text)
	switch {
	case name == "": // a missing name changes nothing
	case known == nil:
		m.addSkillName(skill, &skillName{name: strings.Clone(name), at: at})
	case name == known.name:
		known.at = at
	case at != known.at || name > known.name: // the answer is newer, or its name wins the tie
		*known = skillName{name: strings.Clone(name), at: at}
	}
}

// nameOf returns what is known about a skill's name, or nil.
func (m *Mapper) nameOf(skill string) *skillName {
	if known := m.skillNames[skill]; known != nil { // most skills are already spelled as their ID
		return known
	}
	return m.skillNames[value.ID(skill)]
}

func (m *Mapper) addSkillName(skill string, name *skillName) {
	if m.skillNames == nil {
		m.skillNames = map[string]*skillName{}
	}
	m.skillNames[strings.Clone(value.ID(skill))] = name
}

// cleanSkillName returns the display name in a cell, or "" if the name is missing.
func (m *Mapper) cleanSkillName(text string) string {
	name := strings.TrimSpace(text)
	name = strings.ToValidUTF8(name[:min(len(name), maxSkillName)], "")
	if m.IsMissing(name) {
		return ""
	}
	return name
}

// NoteEarlierAnswer records an answer of an earlier extraction that has already named the answer's skill. Older answers
// that arrive late then do not rename the skill. It may be called before or after the rows are read.
func (m *Mapper) NoteEarlierAnswer(skill string, at Position) {
	known := m.nameOf(skill)
	switch {
	case known == nil:
		m.addSkillName(skill, &skillName{at: at})
	case known.at.Before(at):
		*known = skillName{at: at}
	}
}

// SkillNames returns the display name in each skill's newest answer, keyed by the value.ID of the skill. The look-up file
// names the remaining skills.
func (m *Mapper) SkillNames() map[string]string {
	names := map[string]string{}
	for skill, known := range m.skillNames {
		if known.name != "" {
			names[skill] = known.name
		}
	}
	for _, row := range m.Lookup.skillNames() {
		if slices.Contains(m.c.MergeSpellings, settings.MergeSkill) {
			row.skill = m.spellingOf(row.skill)
		}
		skill := value.ID(row.skill)
		if name := m.cleanSkillName(row.name); name != "" && names[skill] == "" {
			names[skill] = name
		}
	}
	return names
}

// ReadSkillNames reads a lookup file with one row per skill. The result is like that of Mapper.SkillNames.
func ReadSkillNames(ctx context.Context, f decode.File, s settings.Lookup, c settings.Columns) (map[string]string, error) {
	lookup, err := ReadLookup(ctx, f, s, c)
	if err != nil {
		return nil, err
	}
	c.MergeSpellings = nil // without answers, no spelling is preferred
	m := NewMapper(c, nil, Bounds{})
	m.Lookup = lookup
	return m.SkillNames(), nil
}
