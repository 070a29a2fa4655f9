package kernels

import "slices"

// Vocabulary defines the ids in a model's sequences.
//
// Besides skill and correctness, a model may use two categorical inputs: the item's difficulty level and the answer's
// pace (its response-time bin). With Q skills, an interaction id is then skill + Q·kind, where kind = correct + 2·value
// and value encodes level and pace. The interaction's embedding is the sum of two rows of E: one for (skill, correct)
// and one for the kind. A question id is skill + Q·level, and its row in the output layer (the head) is the sum of the
// skill's row and the level's row. All skills share the rows of kinds and levels, so these rows are learnt well even if
// they are rare for one skill.
type Vocabulary struct {
	Skills int
	Levels int // number of item difficulty levels; 0 if the model does not use them
	Paces  int // number of response-time bins; 0 if the model does not use them
}

// Shape returns s with Skills, Levels and Kinds set to those of the vocabulary.
func (v Vocabulary) Shape(s Shape) Shape {
	s.Skills = v.Skills
	s.Levels = v.Levels
	s.Kinds = 0
	if v.Levels+v.Paces > 0 {
		s.Kinds = 2 * max(v.Levels, 1) * max(v.Paces, 1)
	}
	return s
}

// Interaction returns the id of an answer. level and pace are 0 if the model does not use them.
func (v Vocabulary) Interaction(skill int32, right, level, pace uint8) int32 {
	value := int32(level) + int32(max(v.Levels, 1))*int32(pace)
	return skill + int32(v.Skills)*(int32(right)+2*value)
}

// Ask returns the id of a question: a skill asked at a level.
func (v Vocabulary) Ask(skill int32, level uint8) int32 {
	return skill + int32(v.Skills)*int32(level)
}

// Rows returns the number of interaction ids: 2·Skills, or Skills·Kinds if the model has kinds.
func (s Shape) Rows() int {
	if s.Kinds == 0 {
		return 2 * s.Skills
	}
	return s.Kinds * s.Skills
}

// Asks returns the number of question ids: Skills, or Skills·Levels if the model has levels.
func (s Shape) Asks() int { return s.Skills * max(s.Levels, 1) }

// EmbedRows returns the number of rows of E: one per (skill, correct) pair, followed by one per kind.
func (s Shape) EmbedRows() int { return 2*s.Skills + s.Kinds }

// HeadRows returns the number of rows of the output layer: one per skill, followed by one per level.
func (s Shape) HeadRows() int { return s.Skills + s.Levels }

// EmbedParts returns the two rows of E whose sum is the embedding of interaction x: the row of (skill, correct) and the
// row of the kind. The second result is -1 if the model has no kinds.
func (s Shape) EmbedParts(x int32) (own, more int32) {
	if s.Kinds == 0 {
		return x, -1
	}
	q := int32(s.Skills)
	return x % (2 * q), 2*q + x/q
}

// HeadParts returns the two rows of the output layer that are summed for a question id: the skill's row and the level's
// row. The second result is -1 if the model has no levels.
func (s Shape) HeadParts(ask int32) (own, more int32) {
	if s.Levels == 0 {
		return ask, -1
	}
	q := int32(s.Skills)
	return ask % q, q + ask/q
}

// PartsOf returns the parameter rows that the ids use, sorted and without duplicates. The second argument is an empty
// buffer for the result, and the callback maps an id to its rows. If each id has only one row, PartsOf returns ids
// itself.
func PartsOf(ids, to []int32, parts func(int32) (own, more int32)) []int32 {
	for _, id := range ids {
		own, more := parts(id)
		if more < 0 {
			return ids
		}
		to = append(to, own, more)
	}
	slices.Sort(to)
	return slices.Compact(to)
}
