package cli

import "github.com/urfave/cli/v2"

func (p *program) studentCommand() *cli.Command {
	return &cli.Command{
		Name: "student", Usage: "erase student data (GDPR) and certify the erasure", HideHelp: true,
		Subcommands: []*cli.Command{p.studentForgetCommand(), p.studentForgottenCommand(), p.studentCertificateCommand()},
	}
}
