package checkpoint

import (
	"context"
	"slices"
	"strings"

	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// Learned has how a model's predictions of questions went since it was deployed. It is a blob, whose bytes follow from what
// it says.
type Learned struct {
	Began     uint64            `json:"began"`    // Seq of the last attempt of the log that does not count
	Position  uint64            `json:"position"` // Seq of the last attempt that counts
	Questions []LearnedQuestion `json:"questions"`
}

// LearnedQuestion has a question's sums over its live answers.
type LearnedQuestion struct {
	Question
	Answers int64 `json:"answers"`
	Right   int64 `json:"right"`
}

// LearnedSums are sums to which answers are added, by the normal form of the item's name.
type LearnedSums map[string]*LearnedQuestion

// Add adds an answer. p is P(correct) before it, without the correction.
func (s LearnedSums) Add(item string, p float32, right bool) { s.add(item, p, right, 1) }

// Remove takes an answer back that was added with the same p and outcome.
func (s LearnedSums) Remove(item string, p float32, right bool) { s.add(item, p, right, -1) }

func (s LearnedSums) add(item string, p float32, right bool, times int64) {
	item = value.Name(item)
	q := s[item]
	if q == nil {
		q = &LearnedQuestion{Question: Question{Item: item}}
		s[item] = q
	}
	var one Question
	one.AddProbability(p, right)
	q.Excess += times * one.Excess
	q.Variance += times * one.Variance
	q.Answers += times
	if right {
		q.Right += times
	}
}

// Sums returns the sums, to which answers can be added.
func (l *Learned) Sums() LearnedSums {
	s := LearnedSums{}
	for _, q := range l.Questions {
		s[q.Item] = &q
	}
	return s
}

// sorted returns the sums in the order of their items.
func (s LearnedSums) sorted() []LearnedQuestion {
	all := make([]LearnedQuestion, 0, len(s))
	for _, q := range s {
		all = append(all, *q)
	}
	slices.SortFunc(all, func(a, b LearnedQuestion) int { return strings.Compare(a.Item, b.Item) })
	return all
}

// WriteLearned stores sums over the attempts after began up to a position of the log, and returns the hash of the blob.
// The blob is self-contained: it has no bases.
func WriteLearned(ctx context.Context, b lake.Blobs, began, position uint64, s LearnedSums) (hash string, err error) {
	return writeLayer(ctx, b, &Learned{Began: began, Position: position, Questions: s.sorted()}, nil)
}

// ReadLearned returns the sums of all items from the blob with a hash and its bases, see LearnedStack.
func ReadLearned(ctx context.Context, b lake.Blobs, hash string) (*Learned, error) {
	layers, err := readLayers(ctx, b, hash)
	if err != nil {
		return nil, err
	}
	return mergeAll(layers), nil
}
