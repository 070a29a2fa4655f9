// Package job implements "cohort job", which submits, monitors and manages jobs.
package job

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

type program struct{ *session.Session }

// Command returns the command "cohort job".
func Command(s *session.Session) *cli.Command { return (&program{s}).jobCommand() }

func (p *program) jobCommand() *cli.Command {
	return &cli.Command{
		Name: "job", Usage: "submit, monitor and manage jobs", HideHelp: true,
		Subcommands: []*cli.Command{
			p.jobInitCommand(), p.jobValidateCommand(), p.jobPlanCommand(), p.jobRunCommand(),
			p.jobListCommand(), p.jobHistoryCommand(), p.jobStatusCommand(), p.jobLogsCommand(), p.jobWaitCommand(), p.jobStopCommand(), p.jobDeleteCommand(),
			p.jobRetryCommand(), p.jobReportCommand(), p.jobMetricsCommand(), p.jobPredictionsCommand(), p.jobDownloadCommand(),
			p.jobCompareCommand(), p.jobNoteCommand(), p.jobStarCommand(), p.jobNicknameCommand(),
		},
	}
}
