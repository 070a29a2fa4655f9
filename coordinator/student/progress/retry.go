package progress

import (
	"slices"

	"cohort/dataplane"
)

// retryWindow is the time after which a repeated item is a new question, in milliseconds.
const retryWindow = 10 * 60e3

// Try is the part of an answer that decides whether it is a retry.
type Try[Item comparable] struct {
	Item     Item  // the zero value means that the answer names no item
	Date     int64 // Unix milliseconds; 0 if unknown
	Together bool  // the answer was submitted together with the previous answer
	FirstTry bool  // see wire.AttemptRequest
}

// Retries recognises the retries among one student's answers. The zero value has seen no answer.
//
// A retry repeats an item of the previous submission, or of the answer just before it, within ten minutes. Without dates,
// there is no time limit.
type Retries[Item comparable] struct {
	previous, current []Try[Item] // the last two submissions
}

// Add adds the student's next answer, and reports whether it is a retry.
func (r *Retries[Item]) Add(t Try[Item]) (isRetry bool) {
	if !t.Together {
		r.previous, r.current = r.current, r.previous[:0]
	}
	var noItem Item
	if t.Item != noItem && !t.FirstTry {
		repeatsLast := len(r.current) > 0 && t.repeats(r.current[len(r.current)-1])
		isRetry = repeatsLast || slices.ContainsFunc(r.previous, t.repeats)
	}
	r.current = append(r.current, t)
	return isRetry
}

// Question identifies an item by its key and by the key of its skills. The skills matter, because some applications record
// the steps of a problem, or the skills of an answer, as separate answers to one item.
type Question struct{ item, skills string }

// Try returns the answer's Try, given the moment of the previous answer.
func (a *Answer) Try(previous dataplane.Moment) Try[Question] {
	t := Try[Question]{Date: a.Date(), Together: a.Is(previous), FirstTry: a.FirstTry}
	if a.Item == "" {
		return t
	}
	skills := a.Skill
	if a.Skills != "" {
		keys := a.Skills.Names()
		for k, name := range keys {
			keys[k] = Key(name)
		}
		skills = dataplane.CombineSkills(keys)
	}
	t.Item = Question{item: Key(a.Item), skills: Key(skills)}
	return t
}

func (t Try[Item]) repeats(earlier Try[Item]) bool {
	isUndated := t.Date == 0 || earlier.Date == 0
	return t.Item == earlier.Item && (isUndated || t.Date-earlier.Date <= retryWindow)
}

func (r *Retries[Item]) clone() Retries[Item] {
	return Retries[Item]{previous: slices.Clone(r.previous), current: slices.Clone(r.current)}
}
