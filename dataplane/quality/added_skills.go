package quality

import "fmt"

// AddedSkills describes the records that have arrived since the last accepted dataset.
type AddedSkills struct {
	Answers int64 // answers to which a later record has added a skill
	NewRows int64
}

// IsMany reports whether too many answers have changed for a few corrections, given the number of rows that were read.
func IsMany(answers, rows int64) bool { return answers > toleratedAnswers(rows) }

func toleratedAnswers(rows int64) int64 { return max(minRewritten, rows/100) }

func (a AddedSkills) finding() finding {
	if a.Answers <= 0 {
		return finding{}
	}
	return finding{
		gate:    gateSkills,
		name:    "answers with a skill from a later record",
		value:   float64(a.Answers),
		bound:   float64(toleratedAnswers(a.NewRows)),
		notable: true,
		text: fmt.Sprintf("later records have added a skill to %s. If these records are corrections, map data.columns.id and "+
			"data.columns.updated (for Kafka, $timestamp will do), so that they replace the earlier records", plural(a.Answers, "answer")),
	}
}
