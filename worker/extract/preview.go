package extract

import (
	"context"
	"errors"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
)

// PreviewAnswer is an answer as an import parses it. The student ID is not masked.
type PreviewAnswer struct {
	Student   string   `json:"student"`
	Item      string   `json:"item,omitempty"`
	Skills    []string `json:"skills"`
	Correct   bool     `json:"correct"`
	Time      string   `json:"time,omitempty"`       // RFC 3339; empty if the time column only orders the answers
	Order     string   `json:"order,omitempty"`      // the time column's value if it only orders the answers
	ElapsedMS int64    `json:"elapsed_ms,omitempty"` // response time
}

// PreviewImport runs an import stage, and also returns up to limit answers from the start of the file. The answers
// contain unmasked student IDs, so it may be called only on the machine that has the file. The stage never reads back
// the blobs that it writes, so env.Blobs may discard them.
func PreviewImport(ctx context.Context, env task.Env, a wire.Assignment, limit int) (r wire.TaskResult, first []PreviewAnswer, err error) {
	in, err := newImportInput(ctx, env, a)
	if err != nil {
		return r, nil, err
	}
	r, file, err := importFile(ctx, in, a.At)
	if err != nil {
		return r, nil, err
	}
	read := &table.Reader{}
	read.Emit = func(dataplane.Event) error {
		if len(first) == limit {
			return errFound
		}
		return nil
	}
	read.Answer = func(v *schema.Values, e dataplane.Event) {
		if file.times.Wrong(e.Time) != "" {
			return
		}
		answer := PreviewAnswer{
			Student: v[schema.FieldStudent], Item: e.Item, Skills: slices.Clone(read.Skills()), Correct: e.Correct,
			Time: formatTimestamp(e.Time), ElapsedMS: e.Elapsed,
		}
		if answer.Time == "" {
			answer.Order = v[schema.FieldTime]
		}
		first = append(first, answer)
	}
	if err := in.scanUpload(ctx, read); err != nil && !errors.Is(err, errFound) {
		return r, nil, err
	}
	return r, first, nil
}
