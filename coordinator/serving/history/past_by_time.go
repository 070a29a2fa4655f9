package history

import (
	"sort"

	"cohort/coordinator/serving/attempts"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// comparison records which answers of a Past are also attempts in a scope.
type comparison struct {
	compared uint64         // the student's attempts up to this Seq have been compared with the answers
	first    uint64         // Seq of the first attempt with a valid time; 0 if there is none
	older    int            // number of answers that are older than the attempt with Seq first; valid if compared > 0
	logged   map[int]uint64 // for each row, the Seq of the earliest log entry that matches that answer
}

// joinByTime joins the dataset's answers with the attempts by the rule of the feature levels below
// featurelevel.JoinedAnswers. It keeps only the dataset's answers that precede the student's first attempt; see
// answersBefore.
func (p *Past) joinByTime(log *attempts.Recorded) (*Joined, error) {
	before, err := p.answersBefore(log)
	if err != nil {
		return nil, err
	}
	joined := &Joined{}
	if len(before) == 0 {
		return joined, nil
	}
	var logged []attempts.Answer
	if log.Disorder != 0 {
		logged, err = log.Answers(0, log.End)
		if err != nil {
			return nil, err
		}
	}

	// Late answers or corrections may belong among the dataset's answers, so merge the two lists by time.
	place := 0
	for _, exported := range before {
		for place < len(logged) && logged[place].Time < exported.Time {
			joined.add(logged[place], place)
			place++
		}
		joined.add(exported, join.None)
	}
	joined.Key = joined.digestOfHead()
	return joined, nil
}

// answersBefore returns the dataset's answers that precede the student's attempts in log. It omits an answer if it is not
// older than the first logged attempt, or if it matches an attempt up to log.Seq. Later attempts can only shrink the
// result.
//
// The result does not depend on entries after log.Seq, because an erasure must reproduce earlier predictions exactly.
func (p *Past) answersBefore(log *attempts.Recorded) ([]attempts.Answer, error) {
	newest, err := log.NewestSeq()
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c := &comparison{older: len(p.export.Rows)}
	if newest != 0 {
		c, err = p.comparisonFor(log, newest)
		if err != nil {
			return nil, err
		}
	}
	before := make([]attempts.Answer, 0, c.older)
	for row := range c.older {
		seq, matches := c.logged[row]
		isLogged := matches && seq <= log.Seq
		if !isLogged {
			before = append(before, p.answer(row))
		}
	}
	return before, nil
}

// comparisonFor returns a comparison that is valid at log.Seq. It first extends the cached comparison up to newest,
// which is the Seq of the student's last entry. If the first timed attempt comes after log.Seq, it returns an uncached
// comparison instead. The caller holds p.mu.
func (p *Past) comparisonFor(log *attempts.Recorded, newest uint64) (*comparison, error) {
	key := cacheKeyOf(log)
	c := p.comparisons[key]
	if c == nil {
		c = &comparison{}
		p.comparisons[key] = c
	}
	if newest > c.compared {
		firstTime, firstSeq, err := log.FirstTimedAttempt()
		if err != nil {
			return nil, err
		}
		c.first = firstSeq
		c.older = len(p.export.Rows)
		if firstSeq != 0 {
			c.older = sort.Search(len(p.export.Rows), func(k int) bool { return p.export.Rows[k].Time >= firstTime })
		}
		if err := p.compare(c, log); err != nil {
			return nil, err
		}
		c.compared = newest
	}
	if c.first > log.Seq { // no timed attempt exists as of log.Seq, so no answer is excluded by its time
		uncached := &comparison{older: len(p.export.Rows)}
		err := p.compare(uncached, log)
		return uncached, err
	}
	return c, nil
}

// compare adds to c.logged the answers that match log entries after c.compared.
func (p *Past) compare(c *comparison, log *attempts.Recorded) error {
	ids := make([]string, c.older)
	for k := range ids {
		ids[k] = p.export.Rows[k].ID
	}
	found, err := log.Find(ids, c.compared)
	if err != nil {
		return err
	}
	for k, id := range ids {
		for _, a := range found[id] {
			seq, ok := c.logged[k]
			hasEarlierMatch := ok && seq <= a.Seq
			if hasEarlierMatch || !isSameEvent(new(p.answer(k)), &a) {
				continue
			}
			if c.logged == nil {
				c.logged = map[int]uint64{}
			}
			c.logged[k] = a.Seq
		}
	}
	return nil
}

// isSameEvent reports whether an answer and an attempt with the same ID are the same event. Equal IDs are not enough,
// because an application may restart its numbering. The skills must be equal too. The correctness must be equal unless
// the attempt is a correction.
func isSameEvent(answer *attempts.Answer, attempt *attempts.Logged) bool {
	if answer.Correct != attempt.Correct && !attempt.Corrected {
		return false
	}
	if answer.Skills != "" && attempt.Skills != "" {
		return answer.Skills.Combined() == attempt.Skills.Combined()
	}
	normalize := func(skill string) string { return value.WithoutDecimals(value.Name(skill)) }
	return normalize(answer.Skill) == normalize(attempt.Skill)
}
