package history

import (
	"encoding/binary"
	"hash/fnv"
	"strconv"

	"cohort/coordinator/serving/attempts"
)

// digestOfAnswers returns a short hash of all fields that newPast sets.
func digestOfAnswers(answers []attempts.Answer) string {
	digest := fnv.New64a()
	var b []byte
	for k := range answers {
		a := &answers[k]
		b = binary.AppendVarint(b[:0], a.Time)
		b = binary.AppendVarint(b, a.Elapsed)
		b = append(b, a.Options)
		for _, flag := range [...]bool{a.Correct, a.FirstTry, a.Again} {
			b = strconv.AppendBool(b, flag)
		}
		for _, text := range [...]string{a.Skill, string(a.Skills), a.Item, a.Together} {
			b = binary.AppendUvarint(b, uint64(len(text)))
			b = append(b, text...)
		}
		digest.Write(b)
	}
	return strconv.FormatUint(digest.Sum64(), 36)
}
