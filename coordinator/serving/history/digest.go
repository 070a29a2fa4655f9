package history

import (
	"encoding/binary"
	"hash/fnv"
	"strconv"
)

// digestOfHead returns the value of Joined.Key. Every coordinator computes the same value, so the replicas' caches outlive a
// leader. They also outlive a dataset, unless the next dataset changes the student's history.
func (j *Joined) digestOfHead() string {
	if len(j.head) == 0 {
		return ""
	}
	digest := fnv.New64a()
	var b []byte
	for k := range j.head {
		a := &j.head[k]
		b = binary.AppendVarint(b[:0], a.Time)
		b = binary.AppendVarint(b, a.Elapsed)
		b = binary.AppendVarint(b, int64(j.places[k]))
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
	return "#" + strconv.FormatUint(digest.Sum64(), 36)
}

// digestOfPositions returns a short hash of omitted positions, which Without appends to Joined.Key.
func digestOfPositions(positions []uint64) string {
	var numbers []byte
	for _, position := range positions {
		numbers = binary.AppendUvarint(numbers, position)
	}
	digest := fnv.New64a()
	digest.Write(numbers)
	return "-" + strconv.FormatUint(digest.Sum64(), 36)
}
