package cli

import "github.com/urfave/cli/v2"

func (p *program) studentCommand() *cli.Command {
	return &cli.Command{
		Name: "student", Usage: "export or erase student data (GDPR), certify the erasure, and mask student IDs", HideHelp: true,
		Subcommands: []*cli.Command{
			p.studentExportCommand(), p.studentForgetCommand(), p.studentForgottenCommand(), p.studentCertificateCommand(),
			p.studentMaskCommand(),
		},
	}
}
