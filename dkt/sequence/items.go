package sequence

import (
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// minAnswers is the minimum number of training answers for an item to get its own embedding.
const minAnswers = 3

// KnownItems returns the names of the items that have enough answers in the training histories to get their own
// embedding. A history's Item values are indices into names, and an empty name means no item.
func KnownItems(train []dataplane.History, names []string) (known []string) {
	answers := make([]int, len(names))
	for k := range train {
		CountItems(answers, &train[k])
	}
	return FrequentItems(answers, names)
}

// CountItems adds the answers of a history to each item's number of answers.
func CountItems(answers []int, h *dataplane.History) {
	for k, item := range h.Item {
		if h.Again == nil || h.Again[k] == 0 {
			answers[item]++
		}
	}
}

// FrequentItems is like KnownItems, but takes the result of CountItems.
func FrequentItems(answers []int, names []string) (known []string) {
	for item, n := range answers {
		if n >= minAnswers && names[item] != "" {
			known = append(known, names[item])
		}
	}
	return known
}

// NumberItems returns the id that each item in names has in a model's sequences. An empty name gets 0, and the known
// items, which have an embedding, are numbered from 1. All other items get distinct higher ids.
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
