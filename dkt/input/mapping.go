package input

import (
	"math"
	"slices"
	"sort"

	"cohort/dataplane"
	"cohort/kernels"
)

// Mapping assigns difficulty levels and paces (response-time bins) to answers, using fitted Inputs.
type Mapping struct {
	in    *dataplane.Inputs
	items map[string]dataplane.Difficulty
}

// NewMapping returns the Mapping for the given Inputs. items must be the difficulties stored under the hash in.Items.
func NewMapping(in *dataplane.Inputs, items map[string]dataplane.Difficulty) *Mapping {
	return &Mapping{in, items}
}

// Level returns the difficulty level of an item within a skill. An item without training answers is assumed to have the
// skill's mean difficulty.
func (m *Mapping) Level(skill int32, item string) uint8 {
	return levelOf(m.in.Levels, shrunkDifficulty(m.items[item], m.in.Means[skill], m.in.Pull))
}

// shrunkDifficulty returns an item's difficulty relative to mean, shrunk towards 0 by pull pseudo-answers. It rounds to
// multiples of 1/1024, so that rounding errors in the mean do not separate equal items.
func shrunkDifficulty(d dataplane.Difficulty, mean, pull float64) float64 {
	const grain = 1.0 / 1024
	n := float64(d.Answers)
	if n == 0 {
		return 0
	}
	return float64(math.Floor(float64(n*(d.Value-mean))/((n+pull)*grain)+0.5) * grain)
}

// levelOf returns the number of bounds that are less than or equal to v.
func levelOf(bounds []float64, v float64) uint8 {
	return uint8(sort.Search(len(bounds), func(k int) bool { return bounds[k] > v }))
}

// Pace returns the bin of a response time in milliseconds. A time of 0 means unknown, and maps to bin 0.
func (m *Mapping) Pace(elapsed int32) uint8 {
	if elapsed <= 0 {
		return 0
	}
	return uint8(1 + sort.Search(len(m.in.Paces), func(k int) bool { return m.in.Paces[k] > elapsed }))
}

// takesInput reports whether the model takes the named input. A nil in means that it has no optional inputs.
func takesInput(in *dataplane.Inputs, name string) bool {
	return in != nil && slices.Contains(in.Names, name)
}

// Vocabulary returns the vocabulary of a model with the given number of skills and optional inputs. Pass nil for in if
// the model has no optional inputs.
func Vocabulary(skills int, in *dataplane.Inputs) kernels.Vocabulary {
	v := kernels.Vocabulary{Skills: skills}
	if takesInput(in, Difficulty) {
		v.Levels = len(in.Levels) + 1
	}
	if takesInput(in, Elapsed) {
		v.Paces = len(in.Paces) + 2
	}
	return v
}
