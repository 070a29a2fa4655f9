package history

import (
	"context"

	"cohort/coordinator/serving/attempts"
	"cohort/dataplane/join"
)

type joinKey struct {
	studentKey
	cacheKey
}

// cachedJoin is the result of a join by identity. It does not keep the exported answers that attempts have replaced, so it is
// small if the application both sends and exports its answers.
type cachedJoin struct {
	*Joined
	exported join.End
	// The join is valid for the histories with this Disorder whose End is from minEnd to maxEnd. Requests read the newest of
	// them, and the monitor reads older ones.
	disorder, minEnd, maxEnd uint64
	bytes                    int64 // approximate memory usage; 0 if the join is not to be cached
}

// joinWith joins a student's attempts with a dataset. It reuses the cached join if that is still valid, so most requests
// examine only the attempts since the previous request. The join of an older history does not replace that of a newer history.
func (s *Store) joinWith(ctx context.Context, d *dataset, log *attempts.Recorded) (*Joined, error) {
	student := studentKey{readingKey: d.readingKey(), student: log.Student}
	key := joinKey{student, cacheKeyOf(log)}
	cached := s.joins.Get(key)
	result := cached
	result.maxEnd = log.End
	if !cached.isValidFor(log) {
		past, err := s.pastOf(ctx, d, student)
		if err != nil {
			return nil, err
		}
		result, err = past.join(log)
		if err != nil {
			return nil, err
		}
		if cached.Joined != nil || result.bytes == 0 { // most students are joined only once, but this student is not
			s.students.Put(student, past)
		}
	}
	if result.bytes != 0 && cached.isOlderThan(log) {
		s.joins.Put(key, result)
	}
	return result.Joined, nil
}

// isValidFor reports whether log has the join's attempts in the same order, and all further attempts follow the dataset's answers.
func (c *cachedJoin) isValidFor(log *attempts.Recorded) bool {
	if c.Joined == nil || !log.JoinsByIdentity || c.disorder != log.Disorder || log.End < c.minEnd {
		return false
	}
	if log.End <= c.maxEnd {
		return true
	}
	added, err := log.Joinable(c.maxEnd)
	return err == nil && countFollowing(c.exported, added) == len(added) // joining again handles the error
}

func (c *cachedJoin) isOlderThan(log *attempts.Recorded) bool {
	if c.Joined == nil || c.disorder < log.Disorder {
		return true
	}
	return c.disorder == log.Disorder && c.maxEnd < log.End
}

// countFollowing returns how many of the last attempts follow an export.
func countFollowing(exported join.End, all []join.Attempt) (count int) {
	for count < len(all) && exported.IsFollowedBy(&all[len(all)-1-count]) {
		count++
	}
	return count
}
