package job

import (
	"context"
	"errors"
	"fmt"

	"cohort/cli/exitcode"
)

// forEachJob calls act for each job in turn. With one job, it returns the error of act. With several jobs, it reports each error
// immediately and continues, and then returns a quiet error with the exit code of the first error. An interrupt ends the loop.
func (p *program) forEachJob(ctx context.Context, jobs []string, act func(job string) error) error {
	if len(jobs) == 1 {
		return act(jobs[0])
	}
	var first error
	for _, job := range jobs {
		err := act(job)
		if err == nil {
			continue
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if _, namesJob := errors.AsType[*exitcode.Error](err); !namesJob {
			err = fmt.Errorf("%s: %w", job, err)
		}
		p.ReportError(err)
		if first == nil {
			first = &exitcode.Error{Code: exitcode.ClassOf(err), Quiet: true}
		}
	}
	return first
}
