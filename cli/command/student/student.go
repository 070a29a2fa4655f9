// Package student implements "cohort student", which exports, erases and masks students' data.
package student

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

type program struct{ *session.Session }

// Command returns the command "cohort student".
func Command(s *session.Session) *cli.Command { return (&program{s}).studentCommand() }

func (p *program) studentCommand() *cli.Command {
	return &cli.Command{
		Name: "student", Usage: "export or erase student data (GDPR), certify the erasure, and mask student IDs", HideHelp: true,
		Subcommands: []*cli.Command{
			p.studentExportCommand(), p.studentForgetCommand(), p.studentForgottenCommand(), p.studentCertificateCommand(),
			p.studentMaskCommand(),
		},
	}
}
