package gateway

import (
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/lru"
)

// cacheEntryBytes is the approximate fixed size of a cache entry for one student. Most of it is the block that holds the
// strings of the last answer.
const cacheEntryBytes = 1500

// tracedCache keeps each student's advice.Student between requests, so that a request adds only the new answers.
type tracedCache = lru.Cache[tracedKey, traced]

type tracedKey struct {
	version int
	advises bool
	scope   string
	state   string // see timeline.stateKey
}

type traced struct {
	student *advice.Student // immutable
	end     uint64          // number of the timeline's answers that were added
	last    attempts.Answer

	firstFresh uint64           // see timeline.freshSpan
	outcomes   learningOutcomes // of the attempts that the timeline's request has added
}

func newTracedCache(memory cachesize.Memory) *tracedCache {
	size := func(key tracedKey, t traced) int64 {
		return int64(cacheEntryBytes + len(key.state) + t.student.Bytes())
	}
	return lru.New(memory.Progress(), size)
}

// traceStudent returns what the policy knows about the student of a version's timeline, and what the request's new attempts
// have changed. It continues from the cached student if possible, and updates the cache. advises says whether the version's
// opinion counts. The caller must not change the student.
func (g *Gateway) traceStudent(version int, advises bool, seen *timeline) (*advice.Student, learningOutcomes, error) {
	course := seen.Scope().Policy()
	if !advises {
		course = advice.NewCourse(nil, nil)
	}
	end := seen.end()
	if end == 0 {
		return course.NewStudent(), learningOutcomes{}, nil
	}

	key := tracedKey{version: version, advises: advises, scope: seen.Scope().Key(), state: seen.stateKey()}
	cached := g.traced.Get(key)
	firstFresh, fresh := seen.freshSpan()
	isFailover := fresh > 0 && cached.end == end && cached.firstFresh == firstFresh
	start := cached
	if cached.end > firstFresh && !isFailover { // another request has overtaken this one, which needs the state before its attempts
		start = traced{}
	}
	student, answers, err := resumeTrace(course, start, seen)
	switch {
	case err != nil:
		return nil, learningOutcomes{}, err
	case len(answers) == 0 && isFailover:
		return student, cached.outcomes, nil
	case len(answers) == 0:
		return student, learningOutcomes{}, nil
	}

	student = student.Clone() // the cached student is shared
	earlier := uint64(len(answers)) - (end - firstFresh)
	addAnswers(student, answers[:earlier])
	outcomes := addFreshAnswers(student, answers[earlier:], fresh, func(k int) bool { return seen.isFresh(firstFresh + uint64(k)) })
	if end >= cached.end {
		student.Trim()
		g.traced.Put(key, traced{student: student, end: end, last: answers[len(answers)-1], firstFresh: firstFresh, outcomes: outcomes})
	}
	return student, outcomes, nil
}

func addAnswers(student *advice.Student, answers []attempts.Answer) {
	for k := range answers {
		if !answers[k].Again {
			answer := evidenceOf(&answers[k])
			student.Add(&answer)
		}
	}
}

// resumeTrace returns the cached student and the answers since then, if the cached answers are a prefix of the timeline.
// Otherwise it returns a new student and all answers.
func resumeTrace(course *advice.Course, cached traced, seen *timeline) (*advice.Student, []attempts.Answer, error) {
	if cached.student != nil && cached.end <= seen.end() {
		// Read the last cached answer again, to verify that the cached answers are a prefix.
		answers, err := seen.answers(cached.end-1, seen.end())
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

// evidenceOf returns the part of an answer on which progress depends.
func evidenceOf(a *attempts.Answer) progress.Answer {
	return progress.Answer{
		Question: wire.Question{Skill: a.Skill, Skills: a.Skills, Item: a.Item},
		Moment:   a.Moment,
		Correct:  a.Correct,
		Options:  a.Options,
		FirstTry: a.FirstTry,
	}
}
