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

// Pairs is a list of parameters or tags. It is sorted by key in a record, and may be in any order in a change.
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

// With returns p with the given pairs added or replaced. If a key occurs more than once, the last value wins. It does
// not modify p.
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

// without returns p without a key, and reports whether the key was present. It does not modify p.
func (p Pairs) without(key string) (Pairs, bool) {
	k, ok := p.find(key)
	if !ok {
		return p, false
	}
	return slices.Concat(p[:k], p[k+1:]), true
}

// withParams returns p with more parameters added. A parameter may be logged again, but only with the same value.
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

// maxInternedLength is the maximum length of an interned string. Longer strings rarely repeat.
const maxInternedLength = 64

// internStrings interns the short keys and values of points and pairs. It modifies them in place, so no other goroutine
// may use them yet. Most runs use the same strings, and interning lets a search find them in the CPU cache.
func internStrings(points []Point, lists ...Pairs) {
	for k := range points {
		points[k].Key = internString(points[k].Key)
	}
	for _, pairs := range lists {
		for k, p := range pairs {
			pairs[k] = Pair{internString(p.Key), internString(p.Value)}
		}
	}
}

func internString(text string) string {
	if len(text) > maxInternedLength {
		return text
	}
	return unique.Make(text).Value()
}
