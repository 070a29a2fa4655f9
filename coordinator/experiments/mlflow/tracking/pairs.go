package tracking

import (
	"cmp"
	"slices"
	"unique"

	"cohort/coordinator/experiments/mlflow/search"
)

// Pair is a parameter or a tag.
type Pair struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Pairs are in the order of their keys in a record, and in any order in a change.
type Pairs []Pair

func (p Pairs) find(key string) (int, bool) {
	return slices.BinarySearchFunc(p, key, func(a Pair, key string) int { return cmp.Compare(a.Key, key) })
}

// Lookup returns the value of a key.
func (p Pairs) Lookup(key string) (search.Value, bool) {
	k, ok := p.find(key)
	if !ok {
		return search.Value{}, false
	}
	return search.Text(p[k].Value)
}

// Get returns the value of a key, or "".
func (p Pairs) Get(key string) string {
	v, _ := p.Lookup(key)
	return v.Text
}

// With returns the pairs with others set, of which the last of a key counts. It does not change p.
func (p Pairs) With(others ...Pair) Pairs {
	if len(others) == 0 {
		return p
	}
	all := append(make(Pairs, 0, len(p)+len(others)), p...)
	for _, other := range others {
		if k, ok := all.find(other.Key); ok {
			all[k].Value = other.Value
		} else {
			all = slices.Insert(all, k, other)
		}
	}
	return all
}

// without returns the pairs without a key, and whether they had it. It does not change p.
func (p Pairs) without(key string) (Pairs, bool) {
	k, ok := p.find(key)
	if !ok {
		return p, false
	}
	return slices.Concat(p[:k], p[k+1:]), true
}

// withParams returns parameters with more of them. A value never changes, but may be logged again.
func (p Pairs) withParams(more Pairs, owner string) (Pairs, error) {
	all := p.With(more...)
	for _, param := range slices.Concat(p, more) {
		if last := all.Get(param.Key); last != param.Value {
			return nil, refuseInvalid("Changing param values is not allowed: parameter %q of %s is %.100q and cannot be changed to %.100q",
				param.Key, owner, param.Value, last)
		}
	}
	return all, nil
}

// shortValue is the length up to which values are likely to come again.
const shortValue = 64

// shareTexts has the keys and short values of points and pairs that nobody else sees yet use the memory of equal ones. Most runs have
// the same, and a search then finds them in the processor's cache.
func shareTexts(points []Point, lists ...Pairs) {
	for k := range points {
		points[k].Key = shareText(points[k].Key)
	}
	for _, pairs := range lists {
		for k, p := range pairs {
			pairs[k] = Pair{shareText(p.Key), shareText(p.Value)}
		}
	}
}

func shareText(text string) string {
	if len(text) > shortValue {
		return text
	}
	return unique.Make(text).Value()
}
