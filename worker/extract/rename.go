package extract

import (
	"context"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
)

// reportEmptyStart completes the result of a pipeline that could not continue the answers of the pipeline that feeds its model. It
// returns an error if the same edit would be refused under that pipeline's name.
func (e edit) reportEmptyStart(ctx context.Context, r wire.TaskResult) (_ wire.TaskResult, err error) {
	if len(e.start.differences) == 0 {
		return r, nil
	}
	if r, err = e.reportLoss(ctx, r); err != nil {
		return r, err
	}
	warning := fmt.Sprintf("this pipeline starts without the stored answers of pipeline %s, which feeds its model, because they differ "+
		"in %s. To start from those answers, undo that edit, and run the job file under a name that has not run yet",
		e.a.Stored.Pipeline, strings.Join(e.start.differences, ", "))
	return r, addWarnings(&r, warning)
}

// readsOtherLog reports whether a new pipeline shares no student with the pipeline that feeds its model, as if it read another
// school's log. If their student IDs cannot be compared, it reports whether they share no time.
func (c lossCheck) readsOtherLog(ctx context.Context) (bool, error) {
	if c.a.Stored.Pipeline == "" {
		return false, nil
	}
	counter := c.counter
	counter.ignoresTimes = !counter.ignoresStudents
	counter.mayMove = false
	stored, err := counter.countMissing(ctx)
	if err != nil {
		return false, err
	}
	missing, err := counter.countMissing(ctx, c.answers)
	return missing == stored, err
}

// adviseOnRename says how a renamed pipeline keeps the expired answers of the pipeline that feeds its model.
func (e edit) adviseOnRename() string {
	feeder := e.a.Stored.Pipeline
	if e.start.canKeep {
		return fmt.Sprintf("To keep them, delete any schedule of the new name, run this job file once under the name %s "+
			"with --set source.accept_gap=true, and then rename it", feeder)
	}
	return fmt.Sprintf("They belong to pipeline %s, which feeds the same model. To keep them, undo the edit of %s",
		feeder, strings.Join(e.start.differences, ", "))
}
