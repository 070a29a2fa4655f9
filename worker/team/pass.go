package team

import (
	"bytes"
	"context"
	"encoding/gob"
	"io"
	"slices"
	"sync"

	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// RewriteBytesPerEvent is the Pass.BytesPerEvent of reading a part and writing it again, if the events have dates and UUIDs.
const RewriteBytesPerEvent = 250

// Pass is a function of one part of a dataset. A request Q must survive an encoding as JSON, and may be Bulky. A result R must survive an
// encoding as gob.
type Pass[Q, R any] struct {
	Env task.Env
	// Name identifies the pass among those of its stage, and is the message of its progress reports.
	Name string
	// BytesPerEvent is the memory that a part takes while it is computed, per unit of its cost.
	BytesPerEvent int64
	// Compute is called concurrently for different parts, and may be called again for the same part.
	Compute func(ctx context.Context, request *Q, part int) (R, error)
}

// Bulky is a request with further data that may be too large for memory.
type Bulky interface {
	// WriteBulk writes the data. It may be called several times.
	WriteBulk(w io.Writer) error
	// ReadBulk reads the data on another worker. It may keep the data in a temporary file in dir, until CloseBulk is called.
	ReadBulk(r io.Reader, dir string) error
	CloseBulk()
}

// Server is a *Pass of any type, for which a member serves the requests of its leader.
type Server interface {
	name() string
	newRequest() request
}

// request is a request for a Pass of any type.
type request interface {
	write(w io.Writer) error
	read(r io.Reader) error
	close()
	// plan returns the parts, and how many of them may run at once. If sends is true, their results are for another member.
	plan(ctx context.Context, costs []int64, sends bool) (parts []part, threads int)
}

// Update computes the parts whose cost is not 0 with the leader's team, and replaces their elements of results. A cost is the number
// of events that the part reads.
func (p *Pass[Q, R]) Update(ctx context.Context, l *Leader, q *Q, costs []int64, results []R) error {
	r := &typedRequest[Q, R]{pass: p, value: q, results: results}
	if l == nil || !slices.ContainsFunc(costs, func(cost int64) bool { return cost > 0 }) {
		parts, threads := r.plan(ctx, costs, false)
		return runParallel(ctx, threads, parts)
	}
	l.calls++
	c := &call{ID: callID{Since: l.since, Number: l.calls}, Pass: p.Name, Costs: costs, request: r, done: make(chan struct{})}
	select {
	case l.requests <- c:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *Pass[Q, R]) name() string { return p.Name }

func (p *Pass[Q, R]) newRequest() request { return &typedRequest[Q, R]{pass: p, value: new(Q)} }

type typedRequest[Q, R any] struct {
	pass    *Pass[Q, R]
	value   *Q
	results []R // by part; nil on a member that is not the leader
}

func (r *typedRequest[Q, R]) write(w io.Writer) error {
	if err := writeJSON(w, r.value); err != nil {
		return err
	}
	if bulky, ok := any(r.value).(Bulky); ok {
		return bulky.WriteBulk(w)
	}
	return nil
}

func (r *typedRequest[Q, R]) read(from io.Reader) error {
	if err := readJSON(from, r.value); err != nil {
		return err
	}
	if bulky, ok := any(r.value).(Bulky); ok {
		return bulky.ReadBulk(from, r.pass.Env.TempDir)
	}
	return nil
}

func (r *typedRequest[Q, R]) close() {
	if bulky, ok := any(r.value).(Bulky); ok {
		bulky.CloseBulk()
	}
}

func (r *typedRequest[Q, R]) plan(ctx context.Context, costs []int64, sends bool) (parts []part, threads int) {
	env := r.pass.Env
	progress := &passProgress{report: env.Progress, message: r.pass.Name}
	if sends {
		progress.report = func(wire.Progress) {} // the leader reports for the stage
	}
	for k, cost := range costs {
		if cost == 0 {
			continue
		}
		progress.total += cost
		added := r.newPart(ctx, k, sends, func() { progress.add(cost) })
		added.cost = int(cost)
		parts = append(parts, added)
	}
	if len(parts) == 0 {
		return nil, 1
	}
	progress.add(0)
	return parts, PartsAtOnce(env, costs, r.pass.BytesPerEvent)
}

// newPart returns part k. It calls count once the member has the part's result.
func (r *typedRequest[Q, R]) newPart(ctx context.Context, k int, sends bool, count func()) part {
	result := new(R)
	if !sends {
		result = &r.results[k]
	}
	return part{
		compute: func() (err error) {
			*result, err = r.pass.Compute(ctx, r.value, k)
			count()
			return err
		},
		encode: func() ([]byte, error) {
			if !sends {
				return []byte{}, nil
			}
			var data bytes.Buffer
			err := gob.NewEncoder(&data).Encode(result)
			*result = *new(R) // only the encoded form is kept
			return data.Bytes(), err
		},
		decode: func(data []byte) error {
			*result = *new(R) // gob leaves the fields that it does not transmit, and an interrupted part may have set them
			count()
			return gob.NewDecoder(bytes.NewReader(data)).Decode(result)
		},
	}
}

// passProgress reports the events of the parts whose results a member has.
type passProgress struct {
	report  func(wire.Progress)
	message string
	total   int64

	mu   sync.Mutex // guards done, and orders the reports
	done int64
}

func (p *passProgress) add(events int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += events
	p.report(wire.Progress{Message: p.message, Done: p.done, Total: p.total})
}
