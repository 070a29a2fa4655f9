package table

import (
	"strconv"
	"strings"
)

// In the layout "sequences" a row has a list of answers: the columns of what belongs to an answer hold
// lists of equal length, separated by commas. Shorter lists are filled up with padding.

// padding is the answer that fills up a list.
const padding = "-1"

// mostAnswers is more than the answers that a row can have.
const mostAnswers = 1 << 20

// isListed reports whether a field of a sequence holds a list; the others hold one value.
func isListed(f Field) bool {
	switch f {
	case FieldItem, FieldSkill, FieldCorrect, FieldTime, FieldElapsed, FieldKey, FieldTogether:
		return true
	case FieldStudent, FieldID, FieldOrder, FieldUpdated, FieldGroup, NumFields:
	}
	return false
}

// takeSequence passes the answers in a row to Row.
func (r *Reader) takeSequence(at func() string, row int64, v *Values) error {
	var lists [NumFields][]string
	n := strings.Count(v[FieldCorrect], ",") + 1
	for f, text := range v {
		if !isListed(Field(f)) || strings.TrimSpace(text) == "" || r.builtIns[f] != "" {
			continue
		}
		if lists[f] = strings.Split(text, ","); len(lists[f]) != n {
			return r.Bad(at(), r.fault(Field(f), "the list has %d elements, that of %s has %d", len(lists[f]), r.names[FieldCorrect], n))
		}
	}
	for k := range n {
		answer := *v
		for f, list := range lists {
			if list != nil {
				answer[f] = list[k]
			}
		}
		if strings.TrimSpace(answer[FieldCorrect]) == padding {
			continue
		}
		if r.builtIns[FieldTime] == columnRow {
			answer[FieldTime] = strconv.FormatInt(row*mostAnswers+int64(k), 10)
		}
		if err := r.Row(at, &answer); err != nil {
			return err
		}
	}
	return nil
}
