package detect

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

// SuggestColumn returns the question to append to the error for a missing column, or "". key is the job file key that names it.
func SuggestColumn(key, name string, header []string) string {
	if column := likelyColumn(key, name, header); column != "" {
		return fmt.Sprintf("; did you mean %q?", column)
	}
	return ""
}

// likelyColumn prefers the correction of a typo, then the column that detection would choose, and then a similar name that
// detection does not need for another field.
func likelyColumn(key, name string, header []string) string {
	near := schema.NearestName(name, header)
	keys := schema.FieldKeys()
	field := slices.Index(keys[:schema.FieldTime+1], key) // the fields that FieldNames knows
	if field < 0 || schema.IsTypo(name, near) {
		return near
	}
	guesses := schema.NamesOf(GuessColumns(header))
	if guess := guesses[field]; guess != "" && guess != name {
		return guess
	}
	if slices.Contains(guesses[:], near) {
		return ""
	}
	return near
}

// FieldSuggester applies SuggestColumn to the faults of JSON and Avro records. It caches the texts, because detection is slow and
// every record may lack the field. It is safe for concurrent use.
type FieldSuggester struct {
	mu    sync.Mutex
	texts map[string]string
}

// ImproveFault rewrites the fault of a missing field. names has the column expressions, and keys has the record's fields.
func (s *FieldSuggester) ImproveFault(fault *schema.Fault, names *[schema.NumFields]string, keys []string) {
	if fault == nil || !fault.Missing || settings.IsRecordPart(fault.Column) || slices.Contains(keys, fault.Column) {
		return
	}
	field := slices.Index(names[:], fault.Column)
	if field < 0 {
		return
	}
	const maxTexts = 100
	id := fault.Column + "\x00" + strings.Join(keys, "\x00")
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.texts[id] == "" {
		if s.texts == nil || len(s.texts) == maxTexts {
			s.texts = map[string]string{}
		}
		s.texts[id] = phrase.NoField.Format(fault.Column) + SuggestColumn(schema.FieldKeys()[field], fault.Column, keys)
	}
	fault.Text = s.texts[id]
}
