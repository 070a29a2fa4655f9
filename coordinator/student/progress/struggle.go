package progress

import (
	"math/bits"

	"cohort/coordinator/wire"
)

const (
	// struggleAnswers is the number of latest answers, on any skill and without retries, that show whether a student struggles.
	struggleAnswers = 20
	// recoveryAnswers is the number of latest answers that end a struggle if most of them are correct.
	recoveryAnswers = 8
	// minStruggleSkills separates a struggle from being stuck on one skill.
	minStruggleSkills = 2
)

// Struggle describes the student's latest answers if they show a struggle, and returns nil otherwise. It finds a
// student who guesses, but has too few answers on each skill to be stuck.
//
// A student struggles if three conditions hold. Fewer than half of the last struggleAnswers answers are correct. At
// most half of the last recoveryAnswers answers are correct. At least minStruggleSkills of the recent skills show no
// progress.
func (r *Record) Struggle() *wire.Struggle {
	if r.firstTries < struggleAnswers {
		return nil
	}
	correct := r.correctAmongLast(struggleAnswers)
	isRecovering := 2*r.correctAmongLast(recoveryAnswers) > recoveryAnswers
	if 2*correct >= struggleAnswers || isRecovering {
		return nil
	}
	var skills []string
	for k := range r.skills {
		skill := &r.skills[k]
		isRecent := skill.position > r.firstTries-struggleAnswers
		if isRecent && !skill.IsCombination && skill.belief.known < maxStuck {
			skills = append(skills, skill.Name)
		}
	}
	if len(skills) < minStruggleSkills {
		return nil
	}
	return &wire.Struggle{Answers: struggleAnswers, Correct: correct, Skills: skills}
}

// correctAmongLast counts the correct answers among the last n answers. n must be less than 32.
func (r *Record) correctAmongLast(n int) int {
	mask := uint32(1)<<n - 1
	return bits.OnesCount32(r.outcomes & mask)
}
