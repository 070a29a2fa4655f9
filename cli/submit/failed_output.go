package submit

import (
	"context"
	"slices"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// failedOutputLines is how many lines of a failed command are printed.
const failedOutputLines = 10

// printFailedOutput prints the last output of the command that made a job fail, which the job's error does not quote. It prints
// nothing if the log is unavailable or the user may not see the output.
func printFailedOutput(ctx context.Context, p *session.Session, api *client.Client, j wire.JobView) {
	failed := slices.IndexFunc(j.Stages, func(s wire.StageView) bool {
		return s.Kind == stagekind.Exec && strings.HasPrefix(j.Reason, phrase.StageFailed.Format(s.Name, ""))
	})
	if p.Quiet || failed < 0 {
		return
	}
	stage := j.Stages[failed].Name
	lines, err := readLastOutput(ctx, api, j.ID, stage)
	if err != nil || len(lines) == 0 {
		return
	}
	p.Inform("last output of stage %s:", stage)
	for _, line := range lines {
		p.Inform("  %s", line)
	}
}

// readLastOutput returns a stage's last lines of standard error, or else of standard output. It does not mix the two, because a
// buffered standard output often follows the error message.
func readLastOutput(ctx context.Context, api *client.Client, job, stage string) ([]string, error) {
	var stdout, stderr []string
	for from := uint64(0); ; {
		page, err := api.Logs(ctx, job, from, 0)
		if err != nil {
			return nil, err
		}
		if len(page.Lines) == 0 {
			break
		}
		for _, line := range page.Lines {
			switch {
			case !strings.HasPrefix(line.Task, job+"/"+stage+"/"):
			case strings.HasPrefix(line.Text, wire.StderrPrefix):
				stderr = appendLastLine(stderr, line.Text)
			case strings.HasPrefix(line.Text, wire.StdoutPrefix):
				stdout = appendLastLine(stdout, line.Text)
			}
		}
		from = page.Next
	}
	if len(stderr) > 0 {
		return stderr, nil
	}
	return stdout, nil
}

// appendLastLine appends a line, and keeps the last failedOutputLines lines.
func appendLastLine(lines []string, line string) []string {
	lines = append(lines, humanize.OneLine(line))
	return lines[max(0, len(lines)-failedOutputLines):]
}
