package evaluate

import (
	"context"
	"encoding/binary"
	"errors"

	"cohort/dkt/sequence"
	"cohort/worker/team"
)

// fitStarterInParts divides fitStarter among the team, or among a lone task's threads. A student's ratings do not depend on other
// students, and the sums are in fixed point, so the result is the same.
func (c *comparison) fitStarterInParts(ctx context.Context, training *sequence.Set) (*starterSums, error) {
	var p team.Plan
	count := max(c.threads(), 1)
	if c.team != nil {
		count = c.team.MaxSize()
	}
	parts := make([]starterSums, count)
	for k := range parts {
		team.AddPart(&p, 1, &parts[k], func() (starterSums, error) {
			from := nextStudent(training, k*training.Len()/len(parts))
			to := nextStudent(training, (k+1)*training.Len()/len(parts))
			return *fitStarter(training.Slice(from, to), len(c.data.Skills)), nil
		})
	}
	if err := c.run(ctx, &p); err != nil {
		return nil, err
	}
	var all starterSums
	for _, part := range parts {
		all.skills.add(part.skills)
		all.items.add(part.items)
	}
	return &all, nil
}

// nextStudent returns the first index from k on at which a student's sequences begin, or the length of the set.
func nextStudent(set *sequence.Set, k int) int {
	for k > 0 && k < set.Len() && set.Student(k) == set.Student(k-1) {
		k++
	}
	return k
}

func (s *sumsByID) add(other sumsByID) {
	for id, q := range other {
		sum := s.of(int32(id))
		sum.Excess += q.Excess
		sum.Variance += q.Variance
	}
}

// MarshalBinary implements encoding.BinaryMarshaler. It uses varints, because a part may have answers on few of the items.
func (s *starterSums) MarshalBinary() (data []byte, _ error) {
	for _, sums := range []sumsByID{s.skills, s.items} {
		data = binary.AppendVarint(data, int64(len(sums)))
		for _, q := range sums {
			data = binary.AppendVarint(data, q.Excess)
			data = binary.AppendVarint(data, q.Variance)
		}
	}
	return data, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (s *starterSums) UnmarshalBinary(data []byte) error {
	isTruncated := false
	next := func() int64 {
		value, size := binary.Varint(data)
		isTruncated = isTruncated || size <= 0
		data = data[max(size, 0):]
		return value
	}
	for _, sums := range []*sumsByID{&s.skills, &s.items} {
		count := next()
		if count < 0 || count > int64(len(data)) {
			return errTruncatedSums
		}
		*sums = make(sumsByID, count)
		for id := range *sums {
			(*sums)[id].Excess = next()
			(*sums)[id].Variance = next()
		}
	}
	if isTruncated {
		return errTruncatedSums
	}
	return nil
}

var errTruncatedSums = errors.New("the sums of the starter model are truncated")
