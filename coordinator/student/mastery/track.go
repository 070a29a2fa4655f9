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
	retries     []bool  // by row; nil without OmitRetries
}

// countNextCorrect returns Track.nextCorrect for a history. For each row, it counts the correct answers among the
// nextAnswers answers on the row's skill that start at that row. The count is −1 if fewer answers remain. It skips the
// rows that are set in retries, which may be nil.
func countNextCorrect(h dataplane.History, retries []bool) []int8 {
	nextCorrect := make([]int8, len(h.Skill))
	rowsBySkill := map[int32][]int{}
	for row, skill := range h.Skill {
		nextCorrect[row] = -1
		if retries != nil && retries[row] {
			continue
		}
		rows := append(rowsBySkill[skill], row)
		rowsBySkill[skill] = rows
		if len(rows) < nextAnswers {
			continue
		}

		// This row completes the window that starts at an earlier row on the same skill.
		window := rows[len(rows)-nextAnswers:]
		correct := int8(0)
		for _, windowRow := range window {
			correct += int8(h.Correct[windowRow])
		}
		nextCorrect[window[0]] = correct
	}
	return nextCorrect
}

// NewTrack returns the track of a history. Only the verdicts at rows ≥ from are counted.
//
// NewTrack calls read for each row in order. read must feed the row to the model and return the predict function for
// Verdict.Add. timed is true if the model's predictions depend on pauses. items maps the history's items to values of
// Answer.Item, and may be nil.
func NewTrack(h dataplane.History, items []int32, from int, timed bool, read func(row int) func(pause int64) float32) Track {
	t := Track{History: h, pauses: 1, nextCorrect: countNextCorrect(h, nil), items: items, from: from}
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

// MasteredMoments replays the track under a rule, and returns how often the rule gave a verdict.
//
// It calls yield for each row whose skill counted as mastered when the question was asked, if at least nextAnswers
// answers on the skill remain. yield's parameter answers is the number of earlier answers on the skill. Simultaneous
// answers on one skill yield only once. Rows before t.from update the verdicts, but are not counted.
func (t *Track) MasteredMoments(rule *Rule, yield func(row, answers int)) (c Coverage) {
	type skillState struct {
		Verdict
		moment            int32 // the group of simultaneous answers in which the skill was last asked
		practised, earned bool  // whether the skill is already counted in c.Practised and c.Earned
	}
	answered, asked := sequence.TimesOf(t.History, 0, len(t.Skill))
	moments := sequence.MomentsOf(t.History) // for each row, the first row of its group of simultaneous answers
	states := map[int32]*skillState{}
	var clock Clock
	var groupStart Clock // the clock at the start of the current group of simultaneous answers

	for row, skill := range t.Skill {
		state := states[skill]
		if state == nil {
			state = &skillState{}
			states[skill] = state
		}
		together := int(moments[row]) != row
		if !together {
			groupStart = clock
		}
		clock.Advance(answered[row], together)
		if t.retries != nil && t.retries[row] {
			continue
		}

		// Check the verdict as it was when the question was asked.
		isCounted := row >= t.from
		isFirstInGroup := state.moment != moments[row]
		if isCounted && isFirstInGroup && state.Mastered(groupStart, asked[row]) {
			if t.nextCorrect[row] < 0 {
				c.Unchecked++
			} else {
				yield(row, state.Answers)
			}
		}

		// Update the verdict with the answer.
		state.moment = moments[row]
		predict := func(pause int64) float32 { return t.prediction(row, pause) }
		state.Add(rule, clock, t.answer(row), predict)
		if isCounted && !state.practised {
			state.practised = true
			c.Practised++
		}
		if isCounted && !state.earned && state.Mastered(clock, 0) { // 0 means just after this answer
			state.earned = true
			c.Earned++
		}
	}
	return c
}

// prediction returns P(correct) after a row and a pause, which must be an element of pauseStarts.
func (t *Track) prediction(row int, pause int64) float32 {
	index := slices.Index(pauseStarts[:], pause)
	index = min(index, t.pauses-1) // a model that ignores time has one prediction per row
	return t.p[row*t.pauses+index]
}

func (t *Track) answer(row int) Answer {
	a := Answer{Skill: int64(t.Skill[row]), Correct: t.Correct[row] == 1}
	if t.items != nil {
		a.Item = int64(t.items[t.Item[row]])
	}
	return a
}
