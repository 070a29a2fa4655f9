package sequence

import (
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// leastAnswers is how many training answers an item needs for an embedding of its own.
const leastAnswers = 3

// KnownItems returns the names of the items that have enough answers in the training histories for an
// embedding of their own. A history's Item is an index in names; an empty name is no item.
func KnownItems(train []dataplane.History, names []string) (known []string) {
	answers := make([]int, len(names))
	for _, h := range train {
		for k, item := range h.Item {
			if h.Again == nil || h.Again[k] == 0 {
				answers[item]++
			}
		}
	}
	for item, n := range answers {
		if n >= leastAnswers && names[item] != "" {
			known = append(known, names[item])
		}
	}
	return known
}

// NumberItems returns the number that each item has in the sequences of a model, by its index in
// names: 0 for an empty name, from 1 on for the known ones, which have an embedding, and above
// for the others, so that they can be told apart.
func NumberItems(names, known []string) []int32 {
	v := value.NewVocabulary(known)
	numbers := make([]int32, len(names))
	for k, name := range names {
		if n, ok := v.Find(name); name == "" {
			continue
		} else if ok {
			numbers[k] = int32(n + 1)
		} else {
			numbers[k] = int32(len(known) + 1 + k)
		}
	}
	return numbers
}
