package cli

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) alertTestCommand() *cli.Command {
	c := p.command("test", "", "send a test message to every receiver", clientFlags(), p.testReceivers)
	c.Description = "The leader sends the message once, regardless of rules and silences. The exit code is 1 if a receiver fails, or if there is none."
	return c
}

func (p *program) testReceivers(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	results, err := api.TestReceivers(c.Context)
	if err != nil {
		return err
	}
	if len(results) == 0 {
		return &exitError{code: exitFailed, text: `the leader has no alert receivers: to add one, see "cohort docs monitoring"`}
	}
	err = printList(p, results, func(r wire.ReceiverTest) string { return r.Receiver },
		"RECEIVER | RESULT", func(r wire.ReceiverTest) []string { return []string{r.Receiver, cmp.Or(r.Error, "delivered")} })
	if err != nil {
		return err
	}
	for _, r := range results {
		if r.Error != "" {
			return &exitError{code: exitFailed, text: "the message was not delivered to " + r.Receiver + ": " + r.Error}
		}
	}
	return nil
}
