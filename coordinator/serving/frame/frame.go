// Package frame converts a table in the format of a model's training data to a request to /invocations. It reads the table with the
// code of an import, so clients need no copy of those rules. Nothing is written to disk.
package frame

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/lake"
	"cohort/dataplane/table/value"
)

// Converted is a table as a request to /invocations.
type Converted struct {
	Body     []byte
	Students []string // the student of each sequence in Body
	Warnings []string
}

// Convert reads the table of a request. Its errors describe what is wrong with the request.
func Convert(ctx context.Context, q wire.TableRequest) (Converted, error) {
	data, err := jobfile.ParseMapping(q.Columns, q.MultiSkill)
	if err != nil {
		return Converted{}, err
	}
	r, err := readTable(ctx, q.CSV, data.Columns)
	if err != nil {
		return Converted{}, err
	}
	sequences, err := r.sequences(ctx, data.MultiSkill)
	if err != nil {
		return Converted{}, fmt.Errorf("merge the rows: %w", err)
	}
	c := Converted{Students: []string{}, Warnings: r.warnings}
	body := invocation{Params: q.Params}
	for _, student := range r.students {
		if s, ok := sequences[student.masked]; ok {
			c.Students = append(c.Students, student.id)
			body.Instances = append(body.Instances, s)
		}
	}
	c.Body, err = json.Marshal(body)
	return c, err
}

// invocation is the body of a request to /invocations.
type invocation struct {
	Instances []sequence      `json:"instances"`
	Params    json.RawMessage `json:"params,omitempty"`
}

// sequences returns the sequence of each masked student who has an answer.
func (r *reading) sequences(ctx context.Context, multiSkill string) (map[string]sequence, error) {
	sequences := map[string]sequence{}
	err := lake.EachStudentOf(ctx, r.records.JoinNumbers(), lake.NewEvents(), func(records, _ []dataplane.Event) error {
		if answers, _ := (decision.Policy{}).Decide(records, lake.Moves{}); len(answers) > 0 {
			masked := answers[0].Student
			sequences[masked] = r.newSequence(lake.Steps(answers, multiSkill))
		}
		return nil
	})
	return sequences, err
}

// sequence is a student's element of the list "instances".
type sequence struct {
	Skills   []string `json:"skills"`
	Correct  []bool   `json:"correct"`
	Items    []string `json:"items"`
	Times    []string `json:"times,omitempty"`
	Elapsed  []int64  `json:"elapsed,omitempty"`
	Together []string `json:"together,omitempty"`
}

func (r *reading) newSequence(steps []dataplane.Event) (s sequence) {
	isTimed := r.isTimed(steps[0].Student)
	first := 0 // the first step with the current time
	for k := range steps {
		e := &steps[k]
		s.Skills = append(s.Skills, e.Skill)
		s.Correct = append(s.Correct, e.Correct)
		s.Items = append(s.Items, e.Item)
		if r.columns.Elapsed != "" {
			s.Elapsed = append(s.Elapsed, e.Elapsed)
		}
		if r.columns.Together != "" {
			s.Together = append(s.Together, strings.Clone(e.Together))
		}
		if e.Time != steps[first].Time {
			first = k
		}
		if isTimed {
			s.Times = append(s.Times, formatTime(e.Time, first))
		}
	}
	return s
}

// formatTime writes Unix microseconds as a date, because a replica guesses the unit of a number. A time that is not a real date
// only orders the answers, and may exceed the year 9999, so its position replaces it.
func formatTime(at int64, position int) string {
	date := time.UnixMicro(at)
	switch {
	case value.IsPlausibleDate(at):
	case date.Year() < 2000:
		date = time.Unix(int64(position), 0)
	default:
		date = time.Date(3000, time.January, 1, 0, 0, position, 0, time.UTC)
	}
	return date.UTC().Format(time.RFC3339Nano)
}
