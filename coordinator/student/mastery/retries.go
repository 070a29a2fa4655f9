package mastery

import (
	"fmt"
	"slices"

	"cohort/coordinator/student/progress"
)

// OmitRetries leaves the history's retries out of the verdicts, and out of the answers that test the promise. The
// predictions still include them.
func (t *Track) OmitRetries() {
	t.retries = make([]bool, len(t.Skill))
	var retries progress.Retries[question]
	for row := range t.Skill {
		if isSet(t.Again, row) {
			t.retries[row] = t.retries[row-1]
		} else {
			t.retries[row] = retries.Add(t.try(row))
		}
	}
	t.nextCorrect = countNextCorrect(t.History, t.retries)
}

// question is the equivalent of progress.Question in a history.
type question struct {
	item   int64
	skill  int32  // set if the answer has one skill
	skills string // set if the answer has several skills
}

// try describes the answer that starts at a row.
func (t *Track) try(row int) progress.Try[question] {
	try := progress.Try[question]{Item: t.question(row), Together: isSet(t.Together, row), FirstTry: isSet(t.FirstTry, row)}
	if t.Answered != nil {
		try.Date = t.Answered[row]
	}
	return try
}

// question identifies the answer that starts at a row. It returns the zero value if the answer names no item.
func (t *Track) question(row int) question {
	item := t.answer(row).Item
	if item == 0 {
		return question{}
	}
	end := row + 1
	for isSet(t.Again, end) {
		end++
	}
	if end == row+1 {
		return question{item: item, skill: t.Skill[row]}
	}
	skills := slices.Sorted(slices.Values(t.Skill[row:end]))
	return question{item: item, skills: fmt.Sprint(skills)}
}

// isSet reports whether an optional column of a history is 1 in a row.
func isSet(column []uint8, row int) bool { return row < len(column) && column[row] == 1 }
