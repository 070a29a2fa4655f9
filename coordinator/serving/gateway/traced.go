package gateway

import (
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/lru"
)

// tracedBytes is the capacity of the cache of traced students. A student takes about 70 bytes for each practised skill.
const tracedBytes = 128 << 20

// cacheEntryBytes is the approximate fixed size of a cache entry for one student.
const cacheEntryBytes = 400

// tracedCache keeps each student's advice.Student between requests, so that a request adds only the new answers.
type tracedCache = lru.Cache[tracedKey, traced]

type tracedKey struct {
	version int
	scope   string
	state   string // see timeline.stateKey
}

type traced struct {
	student *advice.Student // immutable
	last    attempts.Answer
}

func newTracedCache() *tracedCache {
	size := func(key tracedKey, t traced) int64 {
		return int64(cacheEntryBytes + len(key.state) + t.student.Bytes())
	}
	return lru.New(tracedBytes, size)
}

// traceStudent returns what the policy knows about the student of a version's timeline. It continues from the cached
// student if possible, and updates the cache. The caller must not change the result.
func (g *Gateway) traceStudent(version int, seen *timeline) (*advice.Student, error) {
	course := seen.Scope().Policy()
	end := seen.end()
	if end == 0 {
		return course.NewStudent(), nil
	}

	key := tracedKey{version: version, scope: seen.Scope().Key(), state: seen.stateKey()}
	cached := g.traced.Get(key)
	student, answers, err := resumeTrace(course, cached, seen)
	if err != nil || len(answers) == 0 {
		return student, err
	}

	student = student.Clone() // the cached student is shared
	for k := range answers {
		a := &answers[k]
		student.Add(wire.Question{Skill: a.Skill, Item: a.Item}, a.Correct, a.Time)
	}
	cacheIsNewer := cached.student != nil && cached.student.Answers() > end
	if !cacheIsNewer {
		g.traced.Put(key, traced{student: student, last: answers[len(answers)-1]})
	}
	return student, nil
}

// resumeTrace returns the cached student and the answers since then, if the cached answers are a prefix of the timeline.
// Otherwise it returns a new student and all answers.
func resumeTrace(course *advice.Course, cached traced, seen *timeline) (*advice.Student, []attempts.Answer, error) {
	if cached.student != nil && cached.student.Answers() <= seen.end() {
		// Read the last cached answer again, to verify that the cached answers are a prefix.
		answers, err := seen.answers(cached.student.Answers()-1, seen.end())
		if err != nil {
			return nil, nil, err
		}
		if answers[0] == cached.last {
			return cached.student, answers[1:], nil
		}
	}
	answers, err := seen.answers(0, seen.end())
	return course.NewStudent(), answers, err
}
