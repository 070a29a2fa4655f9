package lake

import (
	"context"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// SkillNames maps value.ID(skill) to the skill's display name.
type SkillNames map[string]string

// Find returns the display name of a skill or of a combination of skills, or "" if it has none.
func (n SkillNames) Find(skill string) string {
	if name := n[value.ID(skill)]; name != "" {
		return name
	}
	parts := strings.Split(skill, dataplane.SkillsBetween)
	named := false
	for k, part := range parts {
		if name := n[value.ID(part)]; name != "" {
			parts[k] = name
			named = true
		}
	}
	if !named {
		return ""
	}
	return strings.Join(parts, " + ")
}

// skillNamesFile has the same keys as an Extraction.
type skillNamesFile struct {
	Version int        `json:"version"`
	Names   SkillNames `json:"skill_names"`
}

// WriteSkillNames stores display names that belong to no extraction.
func WriteSkillNames(ctx context.Context, b Blobs, names SkillNames) (hash string, err error) {
	return writeJSON(ctx, b, skillNamesFile{Version: manifestVersion, Names: names})
}

// ReadSkillNames reads the display names that WriteSkillNames or WriteExtraction has stored.
func ReadSkillNames(ctx context.Context, b Blobs, hash string) (SkillNames, error) {
	file, err := readJSON(ctx, b, "skill names", hash, func(f *skillNamesFile) int { return f.Version })
	if err != nil {
		return nil, err
	}
	return file.Names, nil
}
