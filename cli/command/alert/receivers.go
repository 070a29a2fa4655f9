package alert

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) alertTestCommand() *cli.Command {
	c := p.Command("test", "", "send a test message to every receiver", session.ClientFlags(), p.testReceivers)
	c.Description = "The leader sends the message once, regardless of rules and silences. The exit code is 1 if a receiver fails, or if there is none."
	return c
}

func (p *program) testReceivers(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	results, err := api.TestReceivers(c.Context)
	if err != nil {
		return err
	}
	if len(results) == 0 {
		return &exitcode.Error{Code: exitcode.Failed, Text: `the leader has no alert receivers: to add one, see "cohort docs monitoring"`}
	}
	err = session.PrintList(p.Session, results, func(r wire.ReceiverTest) string { return r.Receiver },
		"RECEIVER | RESULT", func(r wire.ReceiverTest) []string { return []string{r.Receiver, cmp.Or(r.Error, "delivered")} })
	if err != nil {
		return err
	}
	for _, r := range results {
		if r.Error != "" {
			return &exitcode.Error{Code: exitcode.Failed, Text: "the message was not delivered to " + r.Receiver + ": " + r.Error}
		}
	}
	return nil
}
