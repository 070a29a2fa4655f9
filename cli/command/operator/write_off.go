package operator

import (
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

func (p *program) writeOffCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "reason", Usage: "`TEXT` to record as the reason in the audit trail (required)"},
		&cli.BoolFlag{Name: "dry-run", Usage: "only show what would be lost"},
		&cli.BoolFlag{Name: "yes", Usage: "do not ask for confirmation"})
	c := p.Command("write-off", "HASH", "mark a blob as permanently lost so that the cluster can continue", flags, p.writeOff)
	c.Description = `Use this as a last resort, when "cohort operator verify" reports a lost blob that no backup has.
The command shows what will be lost and asks for confirmation. The command fails if any
coordinator has an intact copy or does not respond. Only admins can run it. See "cohort docs
backup".`
	return c
}

func (p *program) writeOff(c *cli.Context) error {
	hash := c.Args().First()
	q := wire.WriteOffRequest{Reason: c.String("reason"), DryRun: true}
	if !lake.ValidHash(hash) {
		return exitcode.Usagef("%q is not the hash of a blob: give all 64 hexadecimal digits, as \"cohort operator verify\" prints them", hash)
	}
	if strings.TrimSpace(q.Reason) == "" && !c.Bool("dry-run") {
		return exitcode.Usagef("--reason is required: explain why you are marking the blob as " +
			"permanently lost; the audit trail records the reason")
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	r, err := api.WriteOff(c.Context, hash, q)
	if err != nil {
		return err
	}
	result := "is already written off"
	if !r.WrittenOff {
		result = "would be written off"
		p.Err.Printf("No coordinator has a good copy of blob %.12s (%s). If it is written off:\n", r.Hash, r.What)
		for _, effect := range r.Effects {
			p.Err.Printf("- %s\n", effect)
		}
	}
	if !r.WrittenOff && !c.Bool("dry-run") {
		if err := p.confirmWriteOff(c); err != nil {
			return err
		}
		result = "is written off"
		q.DryRun = false
		if r, err = api.WriteOff(c.Context, hash, q); err != nil {
			return err
		}
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if !p.Quiet {
		p.Printf("blob %s %s\n", r.Hash, result)
	}
	return nil
}

func (p *program) confirmWriteOff(c *cli.Context) error {
	switch {
	case c.Bool("yes"):
		return nil
	case !session.OnTerminal(p.In):
		return exitcode.Usagef("nothing was changed: pass --yes to mark the blob as permanently lost without confirmation")
	case !p.Confirm(c.Context, "Write off this blob?"):
		return &exitcode.Error{Code: exitcode.Failed, Text: "nothing was changed"}
	}
	return nil
}
