package gateway

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/dataplane/exclusion"
	"cohort/dataplane/support/lru"
	"cohort/dataplane/table/value"
)

// cachedExclusions is the capacity of the cache of exclusion sets.
const cachedExclusions = 100_000

// excluder removes the answers to questions with a wrong key from timelines. It filters after the join with the training data,
// as a pipeline does, so that an excluded attempt still replaces its exported copy.
type excluder struct {
	sets     *lru.Cache[state.AnswerReader, *exclusionSet]
	filtered *lru.Cache[filteredKey, filtered] // lets a request examine only the new answers
}

// exclusionSet holds the exclusions of a reader. It is immutable, and valid until its watch fires or the feature level changes.
type exclusionSet struct {
	exclusion.Set
	digest [sha256.Size]byte // equal for equal sets
	watch  state.Watch
	level  int
}

type filteredKey struct {
	exclusions [sha256.Size]byte // see exclusionSet.digest
	version    int
	scope      string
	state      string // the stateKey of the unfiltered timeline
}

// filtered is the result of examining the first answers of a timeline. It is immutable.
type filtered struct {
	examined uint64
	last     attempts.Answer // the last examined answer
	omitted  []uint64        // positions of the excluded answers
}

// newExcluder returns an excluder with empty caches. The cache of sets is measured in exclusions.
// The cache of filtered timelines is measured in bytes.
func newExcluder(memory cachesize.Memory) excluder {
	const setOverhead = 20
	setSize := func(_ state.AnswerReader, set *exclusionSet) int64 { return int64(setOverhead + len(set.Set)) }
	filteredSize := func(key filteredKey, f filtered) int64 {
		return int64(cacheEntryBytes + len(key.state) + 8*cap(f.omitted))
	}
	return excluder{sets: lru.New(cachedExclusions, setSize), filtered: lru.New(memory.Exclusions(), filteredSize)}
}

// setOf returns the exclusions of a reader. It caches them, because selecting them reads all versions of the model.
func (x excluder) setOf(v *state.View, reader state.AnswerReader) *exclusionSet {
	set := x.sets.Get(reader)
	if set != nil && set.level == v.Level() && !set.watch.HasFired() {
		return set
	}
	set = &exclusionSet{level: v.Level()}
	set.Set = jobfile.ExclusionSet(v.Resolutions(&set.watch, reader).Exclusions())
	set.digest = sha256.Sum256(fmt.Appendf(nil, "%#v", set.Set)) // fmt sorts the keys
	x.sets.Put(reader, set)
	return set
}

// apply removes the excluded answers from the timeline of a version.
func (x excluder) apply(v *state.View, version int, t *timeline) error {
	set := x.setOf(v, t.Scope().Reader())
	if len(set.Set) == 0 || t.end() == 0 {
		return nil
	}
	key := filteredKey{exclusions: set.digest, version: version, scope: t.Scope().Key(), state: t.stateKey()}
	cached := x.filtered.Get(key)
	result, err := filterTimeline(t, set.Set, cached)
	if err != nil {
		return err
	}
	if result.examined > cached.examined {
		x.filtered.Put(key, result)
	}
	t.joined = *t.joined.Without(result.omitted)
	return nil
}

// filterTimeline finds the excluded answers of an unfiltered timeline, which must not be empty. earlier is the
// result for a timeline with the same stateKey, or zero. Only the answers that it lacks are examined.
func filterTimeline(t *timeline, set exclusion.Set, earlier filtered) (filtered, error) {
	end := t.end()
	if earlier.examined > end { // the monitor reads older timelines than requests do
		count, _ := slices.BinarySearch(earlier.omitted, end)
		return filtered{examined: end, omitted: earlier.omitted[:count]}, nil
	}

	// Read the last examined answer again, to verify that the earlier result describes a prefix.
	from := earlier.examined - min(earlier.examined, 1)
	answers, err := t.answers(from, end)
	if err != nil {
		return filtered{}, err
	}
	if earlier.examined > 0 && answers[0] != earlier.last {
		return filterTimeline(t, set, filtered{})
	}

	result := filtered{
		examined: end,
		last:     answers[len(answers)-1],
		omitted:  slices.Clip(earlier.omitted), // appending must not modify the cached result
	}
	for position := earlier.examined; position < end; position++ {
		isExcluded, err := t.isExcluded(set, position, &answers[position-from])
		if err != nil {
			return filtered{}, err
		}
		if isExcluded {
			result.omitted = append(result.omitted, position)
		}
	}
	return result, nil
}

// isExcluded reports whether the answer at a position of an unfiltered timeline is excluded.
func (t *timeline) isExcluded(set exclusion.Set, position uint64, a *attempts.Answer) (bool, error) {
	if !set.Covers(a.Item, a.Time) {
		return false, nil
	}
	place, isAttempt := t.joined.AttemptAt(position)
	if !isAttempt || value.IsPlausibleDate(a.Time) {
		return true, nil
	}
	// Training data without dates gives its attempts sequence numbers, but the log has their times.
	logged, err := t.Answers(place, place+1)
	if err != nil {
		return false, err
	}
	return set.Covers(a.Item, logged[0].Time), nil
}

// includedSeqs returns the Seqs of the attempts that are not excluded from the timeline, and their indexes in seqs.
func (t *timeline) includedSeqs(seqs []uint64) (included []uint64, indexes []int, err error) {
	for k, seq := range seqs {
		place, err := t.PlaceOf(seq)
		if err != nil {
			return nil, nil, err
		}
		if !t.joined.IsOmitted(place) {
			included = append(included, seq)
			indexes = append(indexes, k)
		}
	}
	return included, indexes, nil
}

// FreshSeqs is like attempts.Recorded.FreshSeqs, but omits the attempts that are excluded.
func (t *timeline) FreshSeqs() []uint64 {
	return slices.DeleteFunc(t.Recorded.FreshSeqs(), func(seq uint64) bool {
		place, err := t.PlaceOf(seq)
		return err == nil && t.joined.IsOmitted(place)
	})
}
