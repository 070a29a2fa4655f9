package job

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"cohort/cli/fields"
	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
)

// reportScheduleChange prints how a schedule's job file has changed, and warns if the schedule belonged to another model.
func (p *program) reportScheduleChange(name, before, after string) {
	changes := fields.Compare(jobFields(before), jobFields(after))
	p.reportDifferences("schedule "+name, changes)
	for _, d := range changes {
		if d.Field == "register.model" && d.A != "" {
			p.Inform("warning: schedule %s was replaced, and no longer retrains model %s; "+
				"to keep both schedules, give this file another name, and run both files again", name, d.A)
		}
	}
}

// jobFields returns the fields of a job file, including the defaults, which a file stored through the REST API may omit.
func jobFields(text string) map[string]string {
	spec, err := jobfile.ParseSpec("job file", []byte(text))
	if err != nil {
		return fields.OfYAML(text)
	}
	complete, err := spec.Text()
	if err != nil {
		return fields.OfYAML(text)
	}
	return fields.OfYAML(complete)
}

// reportDifferences prints the changed fields of a resource. It uses standard error, because scripts read the job's ID or
// result from standard output.
func (p *program) reportDifferences(resource string, changes []fields.Difference) {
	if len(changes) == 0 {
		return
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintf(table, "%s\tBEFORE\tAFTER\n", resource) // writes to a strings.Builder never fail
	for _, row := range report.DifferenceRows(changes) {
		_, _ = fmt.Fprintln(table, strings.Join(row, "\t"))
	}
	_ = table.Flush()
	p.Inform("%s", text.String())
}

// warnOfRemainingSchedule warns if a job file without a schedule has the name of a stored schedule.
func (p *program) warnOfRemainingSchedule(ctx context.Context, api *client.Client, name string) error {
	s, err := findSchedule(ctx, api, name)
	if err != nil || s == nil {
		return err
	}
	p.Inform("warning: this job has no schedule, but schedule %s is still stored with its earlier settings (next: %s); "+
		`to remove it, run "cohort schedule delete %[1]s"`, name, humanize.FormatNextRun(*s))
	return nil
}
