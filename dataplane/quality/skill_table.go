package quality

import "strings"

// names assigns numbers to strings in order of first occurrence.
type names struct {
	numbers map[string]uint32
	texts   []string
	last    uint32 // the number that was returned last; a student often stays on one skill
}

func (n *names) number(text string) uint32 {
	if len(n.texts) > 0 && n.texts[n.last] == text {
		return n.last
	}
	k, ok := n.numbers[text]
	if !ok {
		k = n.add(text)
	}
	n.last = k
	return k
}

func (n *names) add(text string) uint32 {
	if n.numbers == nil {
		n.numbers = map[string]uint32{}
	}
	text = strings.Clone(text) // clone, because text may be a substring of a much larger string
	k := uint32(len(n.texts))
	n.numbers[text] = k
	n.texts = append(n.texts, text)
	return k
}

// skillTable has a number for each skill, which is 0 at first. Resetting it takes no time, however many skills there are.
type skillTable struct {
	entries []skillEntry
	resets  uint64
}

type skillEntry struct {
	value  uint32
	resets uint64 // of the table, when the value was set
}

// at returns a skill's number, which is valid until the next call.
func (t *skillTable) at(skill uint32) *uint32 {
	e := elementOf(&t.entries, skill)
	if e.resets != t.resets {
		*e = skillEntry{resets: t.resets}
	}
	return &e.value
}

func (t *skillTable) reset() { t.resets++ }

// elementOf returns an element of a list, which it extends with zero values if necessary.
func elementOf[T any](list *[]T, k uint32) *T {
	if missing := int(k) + 1 - len(*list); missing > 0 {
		*list = append(*list, make([]T, missing)...)
	}
	return &(*list)[k]
}
