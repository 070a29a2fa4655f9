package table

import (
	"cohort/dataplane"
	"cohort/dataplane/table/literal"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// answerIDNames returns the common names of a column that identifies an answer, the most reliable first.
func answerIDNames() []string {
	return []string{"answer_id", "attempt_id", "response_id", "interaction_id", "submission_id", "event_id", "transaction_id", "log_id"}
}

// bareID is a name that may also stand for a row number or a student.
const bareID = "id"

// FindID sets r.Columns.ID to a column whose name and values say that it identifies an answer. If acceptBare is true,
// the name may be just "id". If the IDs would reorder answers with the same time, it also sets the order to $row. It
// does nothing if the sample cannot show whether an ID is safe; see isSortedBySkill.
func (r *Review) FindID(acceptBare bool) {
	names := answerIDNames()
	if acceptBare {
		names = append(names, bareID)
	}
	if r.isSortedBySkill() {
		return
	}
	for _, field := range r.sampled(names) {
		if !r.identifiesAnswers(field) || r.splitsSkills(field) {
			continue
		}
		r.Columns.ID = r.spare[field-firstSpare]
		if r.Columns.Order == "" && r.shufflesTies(field) {
			r.Columns.Order = schema.ColumnRow
		}
		return
	}
}

// identifiesAnswers reports whether every row has a valid ID in a field, and the rows with one ID have the same student,
// time and item. That rules out attempt counters, the IDs of whole quiz attempts, and the IDs of chosen options.
func (r *Review) identifiesAnswers(field schema.Field) bool {
	answers := map[string]numberedAnswer{}
	for k := range r.rows {
		v := &r.rows[k]
		id := v[field]
		if value.Missing(id) || isShortened(id) || narrowNumber.MatchString(id) || isRounded(id) {
			return false
		}
		earlier, seen := answers[id]
		if seen && earlier != timedAnswer(v) {
			return false
		}
		answers[id] = timedAnswer(v)
	}
	return len(answers) > 1
}

// splitsSkills reports whether a field numbers the rows of a log that has a row for each skill of an answer. As an ID, it
// would turn one answer into several, and the first would reveal the outcome of the others.
func (r *Review) splitsSkills(field schema.Field) bool {
	first := map[numberedAnswer]*schema.Values{}
	for k := range r.rows {
		v := &r.rows[k]
		earlier := first[timedAnswer(v)]
		if earlier == nil {
			first[timedAnswer(v)] = v
			continue
		}
		hasOtherID := earlier[field] != v[field]
		hasOtherSkill := earlier[schema.FieldSkill] != v[schema.FieldSkill]
		if v[schema.FieldItem] != "" && hasOtherID && hasOtherSkill {
			return true
		}
	}
	return false
}

// shufflesTies reports whether sorting by the IDs in a field would change the file order of a student's answers with
// the same time. This happens with IDs such as UUIDs. Whole numbers are ignored, because they are assumed to give the
// true order.
func (r *Review) shufflesTies(field schema.Field) bool {
	lastID := map[numberedAnswer]string{} // by student and time
	for k := range r.rows {
		v := &r.rows[k]
		id := v[field]
		moment := numberedAnswer{student: v[schema.FieldStudent], time: v[schema.FieldTime]}
		sortsEarlier := dataplane.Shortlex(id, lastID[moment]) < 0
		if sortsEarlier && !literal.IsWhole(id) {
			return true
		}
		lastID[moment] = id
	}
	return false
}

// isSortedBySkill reports whether the log is longer than the sample and seems to be sorted by skill. The other rows of an
// answer would then be outside the sample, where splitsSkills cannot see them.
func (r *Review) isSortedBySkill() bool {
	finished := map[string]bool{} // skills whose run of consecutive rows has ended
	for k := 1; k < len(r.rows); k++ {
		previous := r.rows[k-1][schema.FieldSkill]
		skill := r.rows[k][schema.FieldSkill]
		if finished[skill] {
			return false
		}
		finished[previous] = skill != previous
	}
	return len(r.rows) == surveyRows // a full sample suggests that the log has more rows
}
