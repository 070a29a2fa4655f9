package source

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// Sealer seals the attempt log: it moves the log's recent attempts into an immutable segment. It then returns the
// segments that hold all attempts with Seq > after, in order and without gaps.
type Sealer func(ctx context.Context, after uint64) ([]dataplane.Segment, error)

// attemptLog is a Source for the cluster's own attempt log. The log is append-only and its segments are immutable, so a
// plan lists the segments that no earlier plan covered. The log holds each attempt once, even if it was sent several
// times.
type attemptLog struct {
	blobs  lake.Blobs
	seal   Sealer
	course dataplane.CourseFilter
	before func(*dataplane.Attempt) // see Cluster.BeforeAttempt
}

const attemptPlanVersion = 1

// attemptPlan lists the segments to read. It holds sequence numbers and hashes, but no student IDs.
type attemptPlan struct {
	Version  int              `json:"version"`
	Segments []attemptSegment `json:"segments"`
}

type attemptSegment struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	Hash  string `json:"hash"`
}

const attemptsName = "attempt log"

func attemptLogErrorf(format string, args ...any) error {
	return &dataplane.InputError{File: attemptsName, Text: fmt.Sprintf(format, args...)}
}

// IsAttemptPlan reports whether a plan reads the attempt log.
func IsAttemptPlan(plan json.RawMessage) bool {
	p, err := parseAttemptPlan(plan)
	return err == nil && p.Segments != nil
}

// parseAttemptPlan decodes and checks a plan.
func parseAttemptPlan(plan json.RawMessage) (p attemptPlan, err error) {
	d := json.NewDecoder(bytes.NewReader(plan))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil {
		return p, attemptLogErrorf("the plan is not for the attempt log")
	}
	if p.Version != attemptPlanVersion {
		return p, attemptLogErrorf("the plan has version %d, but this binary reads version %d", p.Version, attemptPlanVersion)
	}
	for k, s := range p.Segments {
		if s.First == 0 || s.Last < s.First || !lake.ValidHash(s.Hash) || (k > 0 && s.First != p.Segments[k-1].Last+1) {
			return p, attemptLogErrorf("the plan is corrupt: segment %d has an invalid range or hash", k)
		}
	}
	return p, nil
}

// Plan implements Source. It makes the coordinators seal all attempts up to now.
func (a *attemptLog) Plan(ctx context.Context, last json.RawMessage) (json.RawMessage, bool, error) {
	after := uint64(0)
	if last != nil {
		p, err := parseAttemptPlan(last)
		if err != nil {
			return nil, false, err
		}
		if n := len(p.Segments); n > 0 {
			after = p.Segments[n-1].Last
		}
	}
	segments, err := a.seal(ctx, after)
	if err != nil {
		return nil, false, fmt.Errorf("seal the attempt log: %w", err)
	}
	if last != nil && len(segments) == 0 {
		return last, false, nil
	}
	next := attemptPlan{Version: attemptPlanVersion, Segments: []attemptSegment{}}
	for _, s := range segments {
		if s.First != after+1 {
			return nil, false, attemptLogErrorf("attempts up to %d were read earlier, but the next attempt in the log is %d: the log was replaced, or part of it is lost", after, s.First)
		}
		after = s.Last
		next.Segments = append(next.Segments, attemptSegment{s.First, s.Last, s.Hash})
	}
	plan, err := json.Marshal(next)
	if err != nil {
		return nil, false, fmt.Errorf("write plan: %w", err)
	}
	return plan, true, nil
}

// Read implements Source.
func (a *attemptLog) Read(ctx context.Context, plan json.RawMessage, r *table.Reader) error {
	p, err := parseAttemptPlan(plan)
	if err != nil {
		return err
	}
	names := r.Columns()
	r.CombinedSkills = true
	for _, s := range p.Segments {
		err := a.readSegment(ctx, dataplane.Segment{First: s.First, Last: s.Last, Hash: s.Hash}, func(t dataplane.Attempt) error {
			if t.Student == "" || !a.course.Includes(&t) { // an erased student's attempts are empty
				return nil
			}
			if a.before != nil {
				a.before(&t)
			}
			if t.Course != a.course.Course {
				t.ID += dataplane.ForeignIDSuffix(t.Course)
			}
			at := func() string { return fmt.Sprintf("%s, attempt %d", attemptsName, t.Seq) }
			return r.DetailedRow(at, attemptValues(t, &names), table.Details{Skills: t.Skills, Options: t.Options, FirstTry: t.FirstTry})
		})
		if errors.Is(err, lake.ErrNotFound) {
			return attemptLogErrorf("attempts %d to %d are lost: blob %s is missing", s.First, s.Last, s.Hash)
		}
		if errors.Is(err, lake.ErrCorrupt) {
			return attemptLogErrorf("attempts %d to %d are corrupt: %v", s.First, s.Last, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readSegment reads a segment, or its replacement if the segment was rewritten to erase a student.
func (a *attemptLog) readSegment(ctx context.Context, s dataplane.Segment, visit func(dataplane.Attempt) error) error {
	err := lake.ReadAttempts(ctx, a.blobs, s, visit)
	if !errors.Is(err, lake.ErrNotFound) {
		return err
	}
	current, sealErr := a.seal(ctx, s.First-1)
	if sealErr != nil {
		return fmt.Errorf("cannot look up attempts %d to %d: %w", s.First, s.Last, sealErr)
	}
	for _, successor := range current {
		if successor.First == s.First && successor.Last == s.Last && successor.Hash != s.Hash {
			return lake.ReadAttempts(ctx, a.blobs, successor, visit)
		}
	}
	return err
}

// attemptValues converts an attempt to a row. It fills in the attempt log's standard columns, and the columns
// "together" and "model" if a filter in names uses them.
func attemptValues(t dataplane.Attempt, names *[schema.NumFields]string) *schema.Values {
	v := schema.Values{
		schema.FieldStudent: t.Student, schema.FieldItem: t.Item, schema.FieldSkill: t.Skill, schema.FieldCorrect: "0",
		schema.FieldTime: strconv.FormatInt(t.Time, 10), schema.FieldID: t.ID,
		schema.FieldOrder: strconv.FormatUint(t.Seq, 10), schema.FieldTogether: t.Together,
	}
	if t.Correct {
		v[schema.FieldCorrect] = "1"
	}
	if t.Elapsed > 0 {
		v[schema.FieldElapsed] = strconv.FormatInt(t.Elapsed, 10)
	}
	for f := schema.FieldFilter; f < schema.FieldStatement; f++ {
		switch names[f] {
		case "together":
			v[f] = t.Together
		case "model":
			v[f] = t.Model
		}
	}
	return &v
}

// Close implements Source.
func (a *attemptLog) Close() error { return nil }
