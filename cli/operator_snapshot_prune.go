package cli

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/node"
	"cohort/coordinator/ops/backup"
)

func (p *program) snapshotPruneCommand() *cli.Command {
	c := p.command("prune", "WHERE", "remove old snapshots from a folder or a bucket", []cli.Flag{
		&cli.StringFlag{Name: "keep", Usage: "`DURATION` for which snapshots are kept, such as 720h (needed)"},
		&cli.BoolFlag{Name: "dry-run", Usage: "say what would be removed, and change nothing"},
		snapshotKeyFlag(),
	}, p.pruneSnapshots)
	c.Description = `The newest complete snapshot always stays, and so does the one that was the newest DURATION
ago. Nothing is removed while the newest snapshot is incomplete.
Files that others need stay, too. Snapshots that are encrypted with a key that
--key-file does not have are not touched. Coordinators remove old snapshots by themselves
where their file says "backup: {to: WHERE, every: 24h, keep: 720h}".`
	return c
}

func (p *program) pruneSnapshots(c *cli.Context) error {
	keep, err := node.ParseBackupKeep(c.String("keep"))
	if err != nil {
		return usagef("--keep: %v", err)
	}
	keys, err := fileKeys(c)
	if err != nil {
		return err
	}
	removed, err := backup.Prune(c.Context, c.Args().First(), keys, keep, c.Bool("dry-run"))
	if err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(removed)
	}
	for _, name := range removed.Snapshots {
		p.printf("%s\n", name)
	}
	if removed.Incomplete != "" {
		p.talk("nothing is removed while the newest snapshot, %s, is incomplete: run \"cohort operator verify --from WHERE\", then save again", removed.Incomplete)
		return nil
	}
	verb := "removed"
	if c.Bool("dry-run") {
		verb = "would remove"
	}
	p.talk("%s %s, and %s of %s that no other needs",
		verb, plural(len(removed.Snapshots), "snapshot"), plural(removed.Files, "file"), formatBytes(removed.Bytes))
	return nil
}
