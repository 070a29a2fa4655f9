// Package operator implements "cohort operator", which administers the cluster.
package operator

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
)

type program struct{ *session.Session }

// Command returns the command "cohort operator".
func Command(s *session.Session) *cli.Command { return (&program{s}).operatorCommand() }

func (p *program) operatorCommand() *cli.Command {
	return &cli.Command{
		Name: "operator", Usage: "administer the cluster: joining, certificates, upgrades and backups", HideHelp: true,
		Subcommands: []*cli.Command{p.operatorInitCommand(), p.leaderCommand(), p.upgradeCommand(), p.snapshotCommand(), p.operatorVerifyCommand(), p.writeOffCommand(), p.recoverCommand(), p.gcCommand(), p.debugCommand(), p.joinTokenCommand(), p.caCommand()},
	}
}
