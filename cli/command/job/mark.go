package job

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) jobNoteCommand() *cli.Command {
	c := p.Command("note", "JOB TEXT", "set a job's note", session.ClientFlags(), func(c *cli.Context) error {
		return p.markJob(c, wire.MarkJob{Note: new(c.Args().Get(1))}, "noted")
	})
	c.Description = jobHelp + "\nTEXT replaces the current note. An empty TEXT (\"\") removes the note."
	return c
}

func (p *program) jobNicknameCommand() *cli.Command {
	c := p.Command("nickname", "JOB NICKNAME", "set a job's nickname", session.ClientFlags(), func(c *cli.Context) error {
		return p.markJob(c, wire.MarkJob{Nickname: new(c.Args().Get(1))}, "renamed")
	})
	c.Description = jobHelp + "\nEvery job starts with a generated nickname, such as calm-otter. An empty NICKNAME (\"\") restores the generated nickname."
	return c
}

func (p *program) jobStarCommand() *cli.Command {
	drop := &cli.BoolFlag{Name: "drop", Usage: "remove the star"}
	const summary = "star a job to keep it from being deleted automatically"
	c := p.Command("star", "JOB", summary, session.ClientFlags(drop), func(c *cli.Context) error {
		if c.Bool("drop") {
			return p.markJob(c, wire.MarkJob{Starred: new(false)}, "has no star")
		}
		return p.markJob(c, wire.MarkJob{Starred: new(true)}, "starred")
	})
	c.Description = jobHelp + "\nRetention rules never delete a starred job."
	return c
}

// markJob updates the note, nickname or star of the job in the command's first argument. It then prints the job's ID
// and the given confirmation text.
func (p *program) markJob(c *cli.Context, m wire.MarkJob, done string) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	r, err := api.MarkJob(c.Context, c.Args().First(), m)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	if !p.Quiet {
		p.Printf("%s %s\n", r.ID, done)
	}
	return nil
}

// starredNickname returns a job's nickname, prefixed with an asterisk if the job is starred.
func starredNickname(nickname string, m wire.JobMarks) string {
	if m.Starred {
		return "* " + nickname
	}
	return nickname
}
