package startermodel

import (
	"cohort/coordinator/student/mastery"
	"cohort/kernels"
)

// certain is a logit that no easiness outweighs.
const certain = 1000

// track follows a student's mastery of a skill in logits, without the skill's easiness. Easiness shifts all of these logits
// alike, so a track gives the mastery at any easiness without the answers being read again.
type track struct {
	levels [4]level // the latest mastery levels, oldest first; enough for the moves that a mastery.Skill reports
	proven float32  // the skill is learned if this logit reaches the threshold
	run    int32    // number of consecutive correct answers at the end
}

// level is the mastery level after the answer at a position in the student's history.
type level struct {
	position uint64
	logit    float32
}

func newTrack(logit float32) track {
	t := track{proven: -certain}
	for k := range t.levels {
		t.levels[k].logit = logit
	}
	return t
}

func (t *track) logit() float32 { return t.levels[len(t.levels)-1].logit }

// add adds an answer that is not a retry. hasEvidence says whether the skill would now be learned at a P(correct) of 1.
func (t *track) add(after level, correct, hasEvidence bool) {
	rises := after.logit > t.logit()
	if after.logit != t.logit() && rises == correct {
		copy(t.levels[:], t.levels[1:])
		t.levels[len(t.levels)-1] = after
	}

	t.run++
	if !correct {
		t.run = 0
	}
	switch {
	case !hasEvidence:
		t.proven = -certain
	case int(t.run) >= mastery.LongRun(mastery.DefaultThreshold):
		t.proven = certain
	case correct:
		t.proven = max(t.proven, after.logit)
	default:
		t.proven = min(t.proven, after.logit)
	}
}

func (t *track) isLearned(easiness float32) bool {
	return float64(kernels.Sigmoid(t.proven+easiness)) >= mastery.DefaultThreshold
}

// setLevel sets a skill's mastery level and its latest moves.
func (t *track) setLevel(s *mastery.Skill, easiness float32) {
	shifted := mastery.Skill{Skill: s.Skill, Name: s.Name, Verdict: s.Verdict, P: kernels.Sigmoid(t.levels[0].logit + easiness)}
	for _, l := range t.levels[1:] {
		p := kernels.Sigmoid(l.logit + easiness)
		shifted.Add(l.position, p > shifted.P, p)
	}
	*s = shifted
}
