package serve

import (
	"slices"

	"cohort/worker/model"
)

// cachedState is a student's state in the replica's cache.
//
// A network continues a state only if the overlapping answers equal the stored answers, but it does not store which
// answers were given together, or were retries. Responses depend on that too, so the cache keeps these flags beside
// the state.
type cachedState struct {
	model.State
	flags []answerFlags // of the most recent answers, ending at State.End()
}

type answerFlags uint8

const (
	flagSimultaneous answerFlags = 1 << iota
	flagRetry
)

func flagsOf(a *model.Answer) (flags answerFlags) {
	if a.Simultaneous {
		flags |= flagSimultaneous
	}
	if a.Retry {
		flags |= flagRetry
	}
	return flags
}

// maxRemembered is the maximum number of answers that any model's state remembers, unless the model's window is longer.
const maxRemembered = 1000

// firstFlag returns the position in the student's history of the answer that flags[0] describes.
func (c cachedState) firstFlag() uint64 { return c.End() - uint64(len(c.flags)) }

// stateFor returns the cached state for a request whose answers start at position from. It returns nil if nothing is
// cached, or if the answers' flags differ from the cached flags.
func (c cachedState) stateFor(from uint64, answers []model.Answer) model.State {
	if c.State == nil {
		return nil
	}
	first := c.firstFlag()
	for at := max(from, first); at < min(c.End(), from+uint64(len(answers))); at++ {
		if c.flags[at-first] != flagsOf(&answers[at-from]) {
			return nil
		}
	}
	return c.State
}

// after returns the cache entry that replaces c after a step with outcome o. from is the position of answers[0]. The
// entry holds the flags of the most recent answers, and the last argument limits their number.
func (c cachedState) after(o model.Outcome, from uint64, answers []model.Answer, keep int) cachedState {
	answers = answers[max(0, len(answers)-keep):]
	var earlier []answerFlags
	if o.From == "state" && from > c.firstFlag() {
		earlier = c.flags[:from-c.firstFlag()]
		earlier = earlier[max(0, len(earlier)+len(answers)-keep):]
	}
	flags := slices.Grow(slices.Clip(earlier), len(answers))
	for _, a := range answers {
		flags = append(flags, flagsOf(&a))
	}
	return cachedState{o.State, flags}
}

// sizeOf returns the approximate size of a student's cache entry in bytes.
func sizeOf(student string, c cachedState) int64 {
	return int64(128 + len(student) + c.Bytes() + cap(c.flags))
}
