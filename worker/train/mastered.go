package train

import (
	"slices"

	"cohort/coordinator/serving/mastery"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dkt/checkpoint"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/kernels/vector"
	"cohort/worker/model"
)

// predictTracks replays each history as a serving replica would, and returns its predictions as a mastery.Track.
func predictTracks(
	p *kernels.Params, m checkpoint.Model, path vector.Path, threads int, c *Corpus, histories []dataplane.History,
) ([]mastery.Track, error) {
	tracks := make([]mastery.Track, len(histories))
	corrections := correctionsByIndex(m, c.ItemNames)
	err := replayAll(p, m, path, threads, c.Window, len(tracks), func(r replayer, k int) {
		h := &histories[k]
		tracks[k] = mastery.NewTrack(*h, c.numbers, c.until[h.Student], p.Shape.Clocks != kernels.NoClock, c.readSkills(r, h, corrections))
	})
	return tracks, err
}

// readSkills returns the callback that mastery.NewTrack calls for each row of h, in order. The callback adds the row to
// r, and returns a function that predicts the row's skill after a pause. corrections is the result of correctionsByIndex.
func (c *Corpus) readSkills(r replayer, h *dataplane.History, corrections []float32) func(row int) func(pause int64) float32 {
	answered, asked := sequence.TimesOf(*h, 0, len(h.Skill))
	student := r.begin(h)
	student.itemCorrection = func(k int) float32 { return corrections[h.Item[k]] }
	student.answer = func(k int) model.Row {
		return model.Row{Skill: c.skillNumber(h.Skill[k]), Item: c.itemNumber(h.Item[k]), Right: h.Correct[k] == 1, Asked: asked[k], Answered: answered[k]}
	}
	return func(k int) func(pause int64) float32 {
		student.add(k)
		skill := c.skillNumber(h.Skill[k])
		return func(pause int64) float32 {
			return kernels.Sigmoid(r.reader.Ask(model.Row{Skill: skill, Asked: answered[k] + pause, Planned: true}))
		}
	}
}

// skillNumber converts a skill index in the data to its number in a model.Row. Skills that the model does not know are
// negative.
func (c *Corpus) skillNumber(skill int32) int64 {
	if c.until != nil && int(skill) >= len(c.Set.Skills) {
		return -int64(skill)
	}
	return int64(skill)
}

// itemNumber converts an item index in the data to its number in a model.Row. Items that the model does not know are
// negative.
func (c *Corpus) itemNumber(item int32) int64 {
	n := int64(c.numbers[item])
	if n > int64(len(c.Items)) {
		return -n
	}
	return n
}

// A sample with long histories is large enough once it has both minFitStudents students and fitAnswers answers.
const (
	minFitStudents = 100
	fitAnswers     = 200_000
)

// isFullSample reports whether a sample is large enough to fit mastery thresholds.
func isFullSample(students, answers int) bool {
	return students >= mastery.SampleStudents || (students >= minFitStudents && answers >= fitAnswers)
}

func countAnswers(histories []dataplane.History) (answers int) {
	for _, h := range histories {
		answers += len(h.Skill)
	}
	return answers
}

// fillSample returns the training students to add to the validation students, so that the sample is large enough to fit
// mastery thresholds. It takes the first students, who are a pseudo-random sample because histories are sorted by
// masked ID.
func fillSample(validated, trained []dataplane.History) []dataplane.History {
	answers := countAnswers(validated)
	for k, h := range trained {
		if isFullSample(len(validated)+k, answers) {
			return slices.Clone(trained[:k])
		}
		answers += len(h.Skill)
	}
	return trained
}

// variedSkills returns, in ascending order, the skills that occur with more than one named item in the histories.
func (c *Corpus) variedSkills(histories []dataplane.History) (varied []int32) {
	const several = -1
	items := make([]int32, len(c.Skills)) // for each skill: 0 (no item seen yet), the number of its only item, or -1 (several items)
	for _, h := range histories {
		for k, skill := range h.Skill {
			switch item := c.numbers[h.Item[k]]; {
			case items[skill] == 0:
				items[skill] = item
			case item != 0 && item != items[skill]:
				items[skill] = several
			}
		}
	}
	for skill, item := range items {
		if item == several {
			varied = append(varied, int32(skill))
		}
	}
	return varied
}

// promiseMastery fits mastery thresholds, so that the fraction of correct answers on mastered skills reaches target. It
// fits them on students of the first corpus, and measures them on the test part of the second. version is the code
// version of the train stage.
func promiseMastery(
	p *kernels.Params, m checkpoint.Model, path vector.Path, threads int, c, tested *Corpus, target float64, version int,
) (*wire.MasteryResult, error) {
	rule, students := mastery.ThresholdsOnly(), c.validated
	if version >= stagekind.VersionAt(stagekind.Train, stagekind.MasteryEvidence) {
		rule, students = mastery.NewRule(nil, c.varied), slices.Concat(c.validated, c.sampled)
	}
	tracks, err := predictTracks(p, m, path, threads, c, students)
	if err != nil {
		return nil, err
	}
	promise, support := mastery.Fit(tracks, rule, target, threads)
	if version >= stagekind.VersionAt(stagekind.Train, stagekind.UnmetTargets) {
		support.Capped = isFullSample(len(students), countAnswers(students))
		if !promise.HasThreshold() {
			lower := mastery.LowerTarget(tracks, rule, target, support, threads)
			support.LowerTarget = &lower
		}
	}
	if tracks, err = predictTracks(p, m, path, threads, tested, tested.Tested); err != nil {
		return nil, err
	}
	result := mastery.Measure(tracks, rule, promise, threads)
	result.Support = support
	result.Warning = mastery.Warning(result)
	return result, nil
}

// requiresEvidence reports whether this version of the stage uses the mastery rule that requires a minimum of evidence
// from a student's answers, in addition to a threshold on P(correct). See stagekind.MasteryEvidence.
func (j *Job) requiresEvidence() bool {
	return j.version >= stagekind.VersionAt(stagekind.Train, stagekind.MasteryEvidence)
}
