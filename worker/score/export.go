package score

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/format/scores"
	"cohort/dataplane/storage/objectstore"
	"cohort/worker/task"
)

// exportResult is the result of an export stage, as JSON.
type exportResult struct {
	Scores   wire.ScoreSummary `json:"scores"`
	Warnings []string          `json:"warnings,omitempty"`
}

// runExport counts the scores, and writes them to the bucket if the job names one.
func runExport(ctx context.Context, env task.Env, a wire.Assignment, erased dataplane.Forgotten) (r wire.TaskResult, err error) {
	var set wire.ExportSettings
	if err := json.Unmarshal(a.Stage.Settings, &set); err != nil {
		return r, inputf("invalid settings of stage %s: %v", a.Stage.Name, err)
	}
	parts := scores.Parts{Blobs: env.Blobs, Erased: erased}
	for k := range dataplane.Parts {
		if hash := a.Stage.Inputs[stagekind.ScorePart(k)]; hash == wire.ErasedFile {
			return r, inputf("the scores were deleted because a student was erased: submit the job again")
		} else if hash != "" {
			parts.Hashes = append(parts.Hashes, hash)
		}
	}
	if len(parts.Hashes) == 0 {
		return r, inputf("no student has an answer at or before score.at (--at): use a later time, or other events")
	}
	var t scores.Totals
	if set.To == "" {
		if t, err = parts.Count(ctx); err == nil {
			err = checkSkills(t)
		}
	} else {
		env.Progress(wire.Progress{Message: "writing " + set.Location(a.Stage.Job)})
		t, err = uploadScores(ctx, parts, set, a.Stage.Job)
	}
	if err != nil {
		return r, err
	}
	r.Result, err = json.Marshal(exportResult{
		Scores:   wire.ScoreSummary{Model: t.Model, Version: t.Version, At: t.At, Students: t.Students, Rows: t.Rows, Location: set.Location(a.Stage.Job)},
		Warnings: warningsOf(t, set.FixedAt),
	})
	return r, err
}

// uploadScores writes the scores as one object, which appears only when it is complete.
func uploadScores(ctx context.Context, parts scores.Parts, set wire.ExportSettings, job string) (t scores.Totals, err error) {
	directory, name := set.Destination(job)
	bucket, err := objectstore.OpenURL(ctx, directory)
	if err != nil {
		return t, fmt.Errorf("score.to: %w", err)
	}
	err = pipe(func(w io.Writer) (err error) {
		if t, err = parts.Export(ctx, w, set.Format); err != nil {
			return err
		}
		return checkSkills(t) // an error here leaves any existing object unchanged
	}, func(r io.Reader) error { return bucket.Put(ctx, name, r) })
	if _, ok := errors.AsType[*dataplane.InputError](err); ok {
		return t, err
	}
	if refused, ok := errors.AsType[*objectstore.Error](err); ok && refused.Kind != objectstore.Busy {
		text := fmt.Sprintf("score.to: cannot write %s: %v", set.Location(job), refused)
		return t, &dataplane.InputError{File: "job file", Text: text, LacksSecret: refused.Kind == objectstore.NoLogin}
	}
	if err != nil {
		return t, fmt.Errorf("score.to: write %s: %w", set.Location(job), err)
	}
	return t, nil
}
