package score

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/exclusion"
	"cohort/dataplane/format/scores"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
	"cohort/worker/serve"
	"cohort/worker/task"
)

// The students of a batch are scored concurrently, so that a DKT model can compute their sequences together. A batch
// ends when it reaches either of these limits. They do not affect the scores.
const (
	batchStudents = 64
	batchAnswers  = 1 << 15
)

// partScorer scores the students of one part of a dataset.
type partScorer struct {
	env    task.Env
	scorer *serve.Scorer
	data   *lake.Manifest
	part   int
	erased dataplane.Forgotten
	header scores.Header

	excluded exclusion.Set

	out      *scores.Writer
	events   []dataplane.Event   // the current student's events
	batch    [][]dataplane.Event // histories that wait to be scored
	answers  int                 // number of events in batch
	read     int64               // number of events read so far
	students int                 // number of students scored so far
}

// write writes the part's scores in the dataset's order of students.
func (p *partScorer) write(ctx context.Context, w io.Writer) (err error) {
	if p.out, err = scores.NewWriter(w, p.header); err != nil {
		return err
	}
	if err := p.data.ReadPart(ctx, p.env.Blobs, p.part, func(e dataplane.Event) error { return p.addEvent(ctx, &e) }); err != nil {
		return fmt.Errorf("score dataset: %w", err)
	}
	p.endStudent()
	if err := p.scoreBatch(ctx); err != nil {
		return err
	}
	return p.out.Flush()
}

func (p *partScorer) addEvent(ctx context.Context, e *dataplane.Event) error {
	if len(p.events) > 0 && e.Student != p.events[0].Student {
		p.endStudent()
	}
	// Skip answers after the scoring time. If the times are only sequence numbers, keep all answers.
	isInTime := !value.IsPlausibleDate(e.Time) || e.Time/1000 <= p.header.At
	p.read++
	if isInTime && !p.excluded.Covers(e.Item, p.scorer.Extraction.AnswerTime(e.Time)) {
		p.events = append(p.events, *e)
	}
	if len(p.batch) < batchStudents && p.answers < batchAnswers {
		return nil
	}
	p.env.Progress(wire.Progress{Message: "scoring students", Done: p.read, Total: p.data.Parts[p.part].Events})
	return p.scoreBatch(ctx)
}

// endStudent adds the current student to the batch, unless the student is erased.
func (p *partScorer) endStudent() {
	if len(p.events) > 0 && (p.erased == nil || p.erased.FindMasked(p.data.Mask, p.events[0].Student) == "") {
		p.batch = append(p.batch, slices.Clone(p.events))
		p.answers += len(p.events)
	}
	p.events = p.events[:0]
}

// scoreBatch scores and writes the students of the batch, and empties it.
func (p *partScorer) scoreBatch(ctx context.Context) error {
	skills := make([][]scores.Skill, len(p.batch))
	errs := make([]error, len(p.batch))
	var running sync.WaitGroup
	for k, events := range p.batch {
		running.Go(func() { skills[k], errs[k] = p.scorer.Score(ctx, events, p.header.At) })
	}
	running.Wait()
	for k, events := range p.batch {
		if errs[k] != nil {
			return errs[k]
		}
		if err := p.out.Write(events[0].Student, skills[k]); err != nil {
			return err
		}
	}
	p.students += len(p.batch)
	p.batch = nil
	p.answers = 0
	return nil
}
