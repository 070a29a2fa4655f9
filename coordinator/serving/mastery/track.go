package mastery

import (
	"slices"

	"cohort/dataplane"
	"cohort/dkt/sequence"
)

// Track is a student's history with the model's predictions, so that verdicts can be replayed for any thresholds.
type Track struct {
	dataplane.History
	pauses int       // predictions per row: Pauses, or 1 if the model ignores time
	p      []float32 // P(correct) after each row and pause length, at index row*pauses + pause
	// nextCorrect[row] counts the correct answers among the nextAnswers answers on the row's skill, starting at that row. It
	// is −1 if fewer answers remain.
	nextCorrect []int8
	items       []int32 // maps the history's items to values of Answer.Item; may be nil
	from        int     // first row whose verdict counts
}

// countNextCorrect returns Track.nextCorrect for a history.
func countNextCorrect(h dataplane.History) []int8 {
	next := make([]int8, len(h.Skill))
	rows := map[int32][]int{}
	for k, skill := range h.Skill {
		rows[skill] = append(rows[skill], k)
		next[k] = -1
		if first := len(rows[skill]) - nextAnswers; first >= 0 {
			correct := int8(0)
			for _, row := range rows[skill][first:] {
				correct += int8(h.Correct[row])
			}
			next[rows[skill][first]] = correct
		}
	}
	return next
}

// NewTrack returns the track of a history. Only the verdicts at rows ≥ from are counted.
//
// NewTrack calls read for each row in order. read must feed the row to the model and return the predict function for
// Verdict.Add. timed is true if the model's predictions depend on pauses. items maps the history's items to values of
// Answer.Item, and may be nil.
func NewTrack(h dataplane.History, items []int32, from int, timed bool, read func(row int) func(pause int64) float32) Track {
	t := Track{History: h, pauses: 1, nextCorrect: countNextCorrect(h), items: items, from: from}
	if timed {
		t.pauses = Pauses
	}
	t.p = make([]float32, 0, t.pauses*len(h.Skill))
	for row := range h.Skill {
		predict := read(row)
		for _, pause := range pauseStarts[:t.pauses] {
			t.p = append(t.p, predict(pause))
		}
	}
	return t
}

// Coverage counts how often a rule gives a verdict.
type Coverage struct {
	Practised int64 // skills that were practised
	Earned    int64 // skills that were mastered after some answer
	Unchecked int64 // questions on mastered skills that are followed by too few answers to check the promise
}

// MasteredMoments calls yield for each row whose skill counted as mastered when the question was asked, if at least
// nextAnswers answers on the skill remain. answers is the number of earlier answers on the skill. Simultaneous answers
// on one skill yield only once.
func (t *Track) MasteredMoments(rule *Rule, yield func(row, answers int)) (c Coverage) {
	type skillState struct {
		Verdict
		moment            int32 // the group of simultaneous answers in which the skill was last asked
		practised, earned bool  // whether the skill is already counted in c.Practised and c.Earned
	}
	answered, asked := sequence.TimesOf(t.History, 0, len(t.Skill))
	moments := sequence.MomentsOf(t.History)
	skills := map[int32]*skillState{}
	var clock, before Clock // before is the clock at the start of the current group of simultaneous answers
	for k, skill := range t.Skill {
		s := skills[skill]
		if s == nil {
			s = &skillState{}
			skills[skill] = s
		}
		together := int(moments[k]) != k
		if !together {
			before = clock
		}
		switch {
		case k < t.from || s.moment == moments[k] || !s.Mastered(before, asked[k]):
		case t.nextCorrect[k] < 0:
			c.Unchecked++
		default:
			yield(k, s.Answers)
		}
		s.moment = moments[k]
		clock.Advance(answered[k], together)
		s.Add(rule, clock, t.answer(k), func(pause int64) float32 {
			return t.p[k*t.pauses+min(slices.Index(pauseStarts[:], pause), t.pauses-1)]
		})
		if k >= t.from && !s.practised {
			s.practised = true
			c.Practised++
		}
		if k >= t.from && !s.earned && s.Mastered(clock, 0) {
			s.earned = true
			c.Earned++
		}
	}
	return c
}

func (t *Track) answer(row int) Answer {
	a := Answer{Skill: int64(t.Skill[row]), Correct: t.Correct[row] == 1}
	if t.items != nil {
		a.Item = int64(t.items[t.Item[row]])
	}
	return a
}
