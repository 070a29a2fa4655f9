package extract

import (
	"context"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/table/value"
	"cohort/worker/task"
)

const (
	cleanedExtraction = stagekind.Cleaned + "extraction"
	cleanedWarning    = "an erasure deleted the uploaded file, so its answers come from the stored dataset, without the erased students"
)

// readsCleaned reports whether a stage gets a cleaned dataset instead of its upload; see stagekind.Cleaned.
func readsCleaned(a wire.Assignment) bool { return a.Stage.Inputs[stagekind.Cleaned+"dataset"] != "" }

// passOnCleaned outputs the cleaned inputs of a stage that has no other source than its upload.
func passOnCleaned(ctx context.Context, env task.Env, a wire.Assignment) (wire.TaskResult, error) {
	outputs := map[string]string{}
	for input, hash := range a.Stage.Inputs {
		if name, ok := strings.CutPrefix(input, stagekind.Cleaned); ok {
			outputs[name] = hash
		}
	}
	rewritten, err := applyConstants(ctx, env, a, outputs)
	if err != nil {
		return wire.TaskResult{}, err
	}
	r, err := storedResult(ctx, env.Blobs, outputs, cleanedWarning)
	r.Dataset = rewritten
	return r, err
}

// readCleanedExport reads the cleaned dataset in place of the history file. That dataset also has the attempts up to the
// erasure, and the join matches each of them with its copy.
func (r *reading) readCleanedExport(ctx context.Context) (err error) {
	if r.earlier, err = readEarlier(ctx, r.c, r.c.files[cleanedExtraction]); err != nil {
		return err
	}
	r.warnings = append(r.warnings, cleanedWarning)
	if r.notes, err = readStored(ctx, r.c, r.earlier, r.history.file.Emit); err != nil {
		return err
	}
	j := &r.history.joiner
	if r.earlier.LastNumber != nil {
		j.lastTime = *r.earlier.LastNumber
	}
	j.isNumbered = !value.IsPlausibleDate(j.lastTime)
	return nil
}
