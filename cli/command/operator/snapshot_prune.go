package operator

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/node"
	"cohort/coordinator/ops/backup"
	"cohort/dataplane/support/bytesize"
)

func (p *program) snapshotPruneCommand() *cli.Command {
	c := p.Command("prune", "WHERE", "remove old snapshots from a directory or bucket", []cli.Flag{
		&cli.StringFlag{Name: "keep", Usage: "keep snapshots for this `DURATION`, such as 30d (required)"},
		&cli.BoolFlag{Name: "dry-run", Usage: "show what would be removed without removing it"},
		snapshotKeyFlag(),
	}, p.pruneSnapshots)
	c.Description = `Two snapshots are always kept: the newest complete snapshot, and the snapshot that was the
newest at the start of the --keep period. Files that the remaining snapshots need are also kept.
Nothing is removed while the newest snapshot is incomplete. Snapshots encrypted with a key that
is not in --key-file are skipped.

For automatic pruning, add "backup: {to: WHERE, every: 24h, keep: 30d}" to the coordinator
configuration file.`
	return c
}

func (p *program) pruneSnapshots(c *cli.Context) error {
	keep, err := node.ParseBackupKeep(c.String("keep"))
	if err != nil {
		return exitcode.Usagef("--keep: %v", err)
	}
	keys, err := fileKeys(c)
	if err != nil {
		return err
	}
	if err := checkBackupOwner(c.Args().First()); err != nil && !c.Bool("dry-run") {
		return err
	}
	removed, err := backup.Prune(c.Context, c.Args().First(), keys, keep, c.Bool("dry-run"))
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(removed)
	}
	for _, name := range removed.Snapshots {
		p.Printf("%s\n", name)
	}
	if removed.Incomplete != "" {
		p.Inform("nothing is removed while the newest snapshot, %s, is incomplete: run \"cohort "+
			"operator verify --from WHERE\", then save again", removed.Incomplete)
		return nil
	}
	verb := "removed"
	if c.Bool("dry-run") {
		verb = "would remove"
	}
	p.Inform("%s %s, and %s (%s) that no remaining snapshot needs",
		verb, humanize.Plural(len(removed.Snapshots), "snapshot"), humanize.Plural(removed.Files, "file"), bytesize.Format(removed.Bytes))
	return nil
}
