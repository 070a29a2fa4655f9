package history

import (
	"sort"
	"strings"
	"sync"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Past is what a student answered in a data set. Some of it may be in the attempt log, too: data are extracted
// from that log, or from a database that the same application writes.
type Past struct {
	answers []attempts.Answer // in order; never changed
	ids     []string          // of the answers; empty: the data have none
	bytes   int64             // about what it takes in memory

	mu sync.Mutex // guards below
	// comparisons are by the key of a scope: models that share a dataset may see different attempts.
	comparisons map[string]*comparison
}

// comparison says which answers of a Past are among the attempts of a scope.
type comparison struct {
	compared uint64         // Seq of the student's newest attempt that was compared with the answers
	older    int            // number of answers that are older than the first attempt; valid if compared > 0
	logged   map[int]uint64 // Seq of the attempts that are answers, too, by index in answers
}

// newPast returns the past of a student with the given steps, see lake.Steps.
func newPast(steps []dataplane.Event) *Past {
	p := &Past{bytes: 512, answers: make([]attempts.Answer, len(steps)), ids: make([]string, len(steps)), comparisons: map[string]*comparison{}}
	for k, e := range steps {
		// The texts are parts of a whole batch of events, which would stay in memory.
		p.answers[k] = attempts.Answer{
			StepAttempt: wire.StepAttempt{Skill: strings.Clone(e.Skill), Item: strings.Clone(e.Item), Correct: e.Correct, Elapsed: e.Elapsed},
			Moment:      dataplane.Moment{Time: e.Time, Together: strings.Clone(e.Together)},
		}
		p.ids[k] = strings.Clone(e.ID)
		p.bytes += 96 + int64(len(e.Skill)+len(e.Item)+len(e.ID))
	}
	return p
}

// Before returns the answers that the attempt log does not have: those that are older than the first attempt that came
// in, and are none of the attempts up to log.Seq. Later attempts never make them more.
func (p *Past) Before(log *attempts.Recorded) ([]attempts.Answer, error) {
	newest, err := log.Newest()
	if newest == 0 || len(p.answers) == 0 || err != nil {
		return p.answers, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	c := p.comparisons[log.Scope().Key()]
	if c == nil {
		c = &comparison{}
		p.comparisons[log.Scope().Key()] = c
	}
	if newest > c.compared {
		if err := p.compare(c, log, newest); err != nil {
			return nil, err
		}
	}
	if len(c.logged) == 0 {
		return p.answers[:c.older:c.older], nil
	}
	before := make([]attempts.Answer, 0, c.older)
	for k, a := range p.answers[:c.older] {
		if seq, ok := c.logged[k]; !ok || seq > log.Seq {
			before = append(before, a)
		}
	}
	return before, nil
}

// compare finds the answers that are among the student's attempts, of which the last one is newest.
func (p *Past) compare(c *comparison, log *attempts.Recorded, newest uint64) error {
	begin, ok, err := log.Begin()
	if err != nil {
		return err
	}
	if c.older = len(p.answers); ok {
		c.older = sort.Search(len(p.answers), func(k int) bool { return p.answers[k].Time >= begin })
	}
	found, err := log.Find(p.ids[:c.older], c.compared)
	if err != nil {
		return err
	}
	for k, id := range p.ids[:c.older] {
		if a, ok := found[id]; ok && isSame(&p.answers[k], &a) {
			if c.logged == nil {
				c.logged = map[int]uint64{}
			}
			c.logged[k] = a.Seq
		}
	}
	c.compared = newest
	return nil
}

// isSame reports whether an answer and an attempt of the same id are one. Ids alone do not tell: an application
// may begin to count anew.
func isSame(a *attempts.Answer, b *attempts.Logged) bool {
	name := func(skill string) string { return value.WithoutDecimals(value.Name(skill)) }
	return (a.Correct == b.Correct || b.Corrected) && name(a.Skill) == name(b.Skill)
}
