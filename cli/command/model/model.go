// Package model implements "cohort model", which manages the model registry.
package model

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort model".
func Command(s *session.Session) *cli.Command { return (&program{s}).modelCommand() }

func (p *program) modelCommand() *cli.Command {
	return &cli.Command{
		Name: "model", Usage: "manage model versions in the model registry", HideHelp: true,
		Subcommands: []*cli.Command{
			p.modelListCommand(), p.modelShowCommand(), p.modelHistoryCommand(), p.modelItemsCommand(), p.modelResolveCommand(),
			p.modelLiveCommand(), p.modelDiffCommand(),
			p.modelPromoteCommand(), p.modelRollbackCommand(), p.modelVerifyCommand(), p.modelReproduceCommand(), p.modelExportCommand(),
			p.modelScoreCommand(), p.modelNoteCommand(), p.modelAliasCommand(), p.modelDeleteCommand(),
		},
	}
}

const refHelp = `MODEL is NAME@VERSION or NAME. VERSION is a number, an alias, "production", "staging" or
"latest". NAME alone selects the production version, or the latest version if none is in
production. Versions that an MLflow client registered are called external. If the model also has
versions from a pipeline, the selectors "production", "staging" and "latest" ignore the external
versions. "latest" skips researchers' versions if the model has others.`

// currentVersions returns the selectors that are tried, in order, for a NAME without a version.
func currentVersions() []string { return []string{string(wire.Production), wire.Latest} }

func modelCheckFlag() cli.Flag {
	return &cli.UintFlag{Name: "check-index", Usage: "fail unless the model's modify_index is still `N`"}
}
