package curriculum

import (
	"math"
	"slices"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
)

const (
	// minStudents is the number of students who must have practised a skill for it to get parameters of its own.
	minStudents = 30
	// maxStudents limits the students whose answers on one skill are fitted.
	maxStudents = 1000
	// fitRounds is the number of iterations of expectation maximisation.
	fitRounds = 12
	// fittedWeight is the weight of the fitted parameters beside the defaults. Maximum likelihood explains differences
	// between students by high guess and slip rates, with which the policy would confirm a skill too slowly.
	fittedWeight = 0.5
)

// fitTracing fits the knowledge tracing parameters of a skill, and blends them with the defaults. sequences has each
// student's answers on the skill. It returns nil if too few students have practised the skill.
func fitTracing(sequences [][]answer) *wire.Tracing {
	if len(sequences) < minStudents {
		return nil
	}
	sequences = sequences[:min(len(sequences), maxStudents)]

	// Fit by expectation maximisation, starting from the defaults.
	defaults := progress.Tracing()
	fitted := defaults
	for range fitRounds {
		var counts expectedCounts
		for _, sequence := range sequences {
			counts.add(fitted, sequence)
		}
		fitted = wire.Tracing{
			Prior: counts.prior.clamped(0.01, 0.75),
			Learn: counts.learn.clamped(0.05, 0.4),
			Guess: counts.guess.clamped(0.05, 0.45),
			Slip:  counts.slip.clamped(0.02, 0.2),
		}
	}

	return &wire.Tracing{
		Prior: blendWithDefault(fitted.Prior, defaults.Prior),
		Learn: blendWithDefault(fitted.Learn, defaults.Learn),
		Guess: blendWithDefault(fitted.Guess, defaults.Guess),
		Slip:  blendWithDefault(fitted.Slip, defaults.Slip),
	}
}

// blendWithDefault returns the weighted mean of a fitted parameter and its default. See fittedWeight.
func blendWithDefault(fitted, defaultValue float64) float64 {
	return roundToHundredths(fittedWeight*fitted + (1-fittedWeight)*defaultValue)
}

// rate is an expected number of events, and of the chances for them.
type rate struct{ events, chances float64 }

func (r *rate) add(events, chances float64) {
	r.events += events
	r.chances += chances
}

// clamped returns events / chances, smoothed and limited to [lo, hi]. Callers choose the limits so that a student who
// knows the skill still answers better than a student who does not.
func (r *rate) clamped(lo, hi float64) float64 {
	smoothed := (r.events + lo) / (r.chances + 1) // equals lo if there were no chances
	return min(max(smoothed, lo), hi)
}

// expectedCounts holds the result of the expectation step.
type expectedCounts struct{ prior, learn, guess, slip rate }

// add adds the expected counts for one student's answers, under the parameters t. The fit assumes no forgetting, so the
// only hidden variable is the first answer at which the student knows the skill. add enumerates its possible values.
func (c *expectedCounts) add(t wire.Tracing, sequence []answer) {
	var buffer [maxSequence + 1]float64
	knowsFrom := buffer[:len(sequence)+1]
	total := weighLearningTimes(knowsFrom, t, sequence)

	c.prior.add(knowsFrom[0]/total, 1)
	known := 0.0 // the posterior probability that the student knew the skill at answer k
	for k, a := range sequence {
		known += knowsFrom[k] / total
		c.guess.add((1-known)*indicatorOf(a.correct), 1-known)
		c.slip.add(known*indicatorOf(!a.correct), known)
		if k+1 < len(sequence) {
			c.learn.add(knowsFrom[k+1]/total, 1-known)
		}
	}
}

// weighLearningTimes sets knowsFrom[k] to the joint probability of the answers and of knowing the skill from answer k on.
// The last element, knowsFrom[len(sequence)], stands for never. It returns the sum of the elements.
func weighLearningTimes(knowsFrom []float64, t wire.Tracing, sequence []answer) (total float64) {
	// Backward pass: the likelihood of the answers from k on, if the student knows the skill.
	ifKnown := 1.0
	for k, a := range slices.Backward(sequence) {
		ifKnown *= chanceOf(a.correct, 1-t.Slip)
		knowsFrom[k] = ifKnown
	}

	// Forward pass: multiply by the probability of guessing up to answer k, and of learning the skill just after it.
	knowsFrom[0] *= t.Prior
	total = knowsFrom[0]
	stillUnknown := 1 - t.Prior
	for k, a := range sequence {
		stillUnknown *= chanceOf(a.correct, progress.WithOptions(t, a.options).Guess)
		if k+1 < len(sequence) {
			knowsFrom[k+1] *= stillUnknown * t.Learn
			stillUnknown *= 1 - t.Learn
		} else {
			knowsFrom[k+1] = stillUnknown
		}
		total += knowsFrom[k+1]
	}
	return total
}

// chanceOf returns the probability of an outcome, given the probability of a correct answer.
func chanceOf(correct bool, p float64) float64 {
	if correct {
		return p
	}
	return 1 - p
}

const (
	// minPause is the shortest pause after which an answer says something about forgetting: a day, in milliseconds.
	minPause = 24 * 3600e3
	// minPauses is the number of such answers that the fit of the half-life needs.
	minPauses = 200
)

// fitHalfLife returns the half-life in days that best predicts the answers after a pause, or 0 if there are too few
// such answers. It tries only the default, half of it and twice it. The range is narrow because the data is biased:
// only some students return after a pause.
func (s *sample) fitHalfLife(c *wire.Curriculum) (best float64) {
	highest := math.Inf(-1)
	for _, halfLife := range []float64{progress.HalfLife / 2, progress.HalfLife, 2 * progress.HalfLife} {
		logLikelihood, pauses := s.scorePauses(c, halfLife)
		if pauses >= minPauses && logLikelihood > highest {
			best = halfLife
			highest = logLikelihood
		}
	}
	return best
}

// scorePauses replays the sample with the given half-life. It returns the log likelihood of the answers that follow a
// pause of at least minPause on their skill, and the number of those answers. Skills without fitted parameters are
// skipped.
func (s *sample) scorePauses(c *wire.Curriculum, halfLife float64) (logLikelihood float64, pauses int) {
	for _, skill := range c.Skills {
		if skill.Tracing == nil {
			continue
		}
		sequences := s.skills[skill.Name].sequences
		for _, sequence := range sequences[:min(len(sequences), maxStudents)] {
			belief := progress.NewBelief(skill.Tracing.Prior, skill.Tracing.Prior, halfLife)
			for k, a := range throughLastPause(sequence) {
				likelihood := belief.Add(advice.ForItem(*skill.Tracing, c.Easiness[a.item], a.options), a.correct, a.at)
				if followsPause(sequence, k) {
					logLikelihood += math.Log(likelihood)
					pauses++
				}
			}
		}
	}
	return logLikelihood, pauses
}

// followsPause reports whether answer k came at least minPause after the previous answer.
func followsPause(sequence []answer, k int) bool {
	return k > 0 && sequence[k-1].at != 0 && sequence[k].at-sequence[k-1].at >= minPause
}

// throughLastPause returns the answers up to the last answer that follows a pause. Most sequences have none.
func throughLastPause(sequence []answer) []answer {
	end := len(sequence)
	for end > 0 && !followsPause(sequence, end-1) {
		end--
	}
	return sequence[:end]
}
