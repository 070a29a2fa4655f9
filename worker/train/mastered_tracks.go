package train

import (
	"fmt"
	"sync"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
	"cohort/worker/verdict"
)

// track is a student's history with the model's predictions, so that verdicts can be replayed for any thresholds.
type track struct {
	dataplane.History
	pauses int       // predictions per row: verdict.Pauses, or 1 for a model without clocks
	p      []float32 // [row][pause], see verdict.Predict
	// next has, for each row, how many of the nextAnswers answers on its skill from that row on are correct; −1 if fewer remain.
	next []int8
	from int // first row whose verdict counts
}

// predictTracks reads histories as a replica does.
func predictTracks(p *kernels.Params, path vector.Path, threads int, c *Corpus, histories []dataplane.History) ([]track, error) {
	predictor, err := rekt.NewPredictor(p, path)
	if err != nil {
		return nil, fmt.Errorf("cannot predict the mastery of skills: %w", err)
	}
	pauses, threads := verdict.Pauses, max(threads, 1)
	if p.Shape.Clocks == rekt.NoClock {
		pauses = 1
	}
	tracks := make([]track, len(histories))
	var running sync.WaitGroup
	for first := range threads {
		running.Go(func() {
			lane := rekt.NewLane(predictor)
			for k := first; k < len(tracks); k += threads {
				tracks[k] = track{History: histories[k], pauses: pauses, next: countNextCorrect(histories[k]), from: c.until[histories[k].Student]}
				tracks[k].predict(lane, c)
			}
		})
	}
	running.Wait()
	return tracks, nil
}

// predict sets t.p.
func (t *track) predict(lane *rekt.Lane, c *Corpus) {
	answered, asked := sequence.TimesOf(t.History, 0, len(t.Skill))
	capacity := rekt.Windows(c.Window) * c.Window
	t.p = make([]float32, 0, t.pauses*len(t.Skill))
	var memory *rekt.Memory
	for k, skill := range t.Skill {
		if k%capacity == 0 {
			memory = &rekt.Memory{}
		}
		lane.Add(memory, rekt.Answer{
			Skill: c.skillNumber(skill), Item: c.itemNumber(t.Item[k]), Right: t.Correct[k] == 1, Asked: asked[k], Answered: answered[k],
		})
		for pause := range t.pauses {
			t.p = append(t.p, verdict.Predict(lane, memory, pause))
		}
	}
}

// skillNumber returns the number that a skill of the data has in a rekt.Answer.
func (c *Corpus) skillNumber(skill int32) int64 {
	if c.until != nil && int(skill) >= len(c.Set.Skills) {
		return -int64(skill)
	}
	return int64(skill)
}

// itemNumber returns the number that an item of the data has in a rekt.Answer.
func (c *Corpus) itemNumber(item int32) int64 {
	n := int64(c.numbers[item])
	if n > int64(len(c.Items)) {
		return -n
	}
	return n
}

// countNextCorrect returns track.next for a history.
func countNextCorrect(h dataplane.History) []int8 {
	next, rows := make([]int8, len(h.Skill)), map[int32][]int{}
	for k, skill := range h.Skill {
		next[k], rows[skill] = -1, append(rows[skill], k)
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

// masteredMoments calls yield for each row that is asked while its skill is mastered, and after which the student gives enough
// answers on the skill. answers is the number of earlier answers on the skill. Answers on a skill that were given together
// count once.
func (t *track) masteredMoments(promise *wire.MasteryPromise, yield func(row, answers int)) {
	type skillState struct {
		verdict.Verdict
		moment int32 // in which the skill was last asked
	}
	answered, asked := sequence.TimesOf(t.History, 0, len(t.Skill))
	moments, skills := sequence.MomentsOf(t.History), map[int32]*skillState{}
	var clock, before verdict.Clock // before is the clock at the start of the current moment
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
		if k >= t.from && s.moment != moments[k] && t.next[k] >= 0 && s.Mastered(before, asked[k]) {
			yield(k, s.Answers())
		}
		s.moment = moments[k]
		clock.Advance(answered[k], together)
		s.Add(promise, clock, t.Correct[k] == 1, func(pause int) float32 { return t.p[k*t.pauses+min(pause, t.pauses-1)] })
	}
}
