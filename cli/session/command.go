package session

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
)

// readCommonFlags reads the flags that every command has. formats lists the command's valid output formats.
func (p *Session) readCommonFlags(c *cli.Context, formats []string) error {
	p.Format = c.String("output")
	p.Quiet = c.Bool("quiet")
	if !slices.Contains(formats, p.Format) {
		return exitcode.Usagef("--output %q is unknown; known: %s", p.Format, strings.Join(formats, ", "))
	}
	p.Color = !c.Bool("no-color") && p.Env["NO_COLOR"] == "" && p.Terminal()
	for _, name := range p.OverriddenFlags { // the values may be secret
		p.Inform("warning: --%s was given several values, and only the last is used", name)
	}
	return nil
}

// Command returns a leaf command with the common flags. args is the argument syntax, such as "JOB", which checkArgs
// enforces.
func (p *Session) Command(name, args, usage string, flags []cli.Flag, action func(*cli.Context) error) *cli.Command {
	return p.CommandWithFormats(name, args, usage, flags, action, "table", "json")
}

// CommandWithFormats is like command, but with the given output formats. The first format is the default.
func (p *Session) CommandWithFormats(
	name, args, usage string, flags []cli.Flag, action func(*cli.Context) error, formats ...string,
) *cli.Command {
	return &cli.Command{
		Name: name, ArgsUsage: args, Usage: usage, HideHelp: true,
		Flags: append(flags, CommonFlags(formats)...),
		Action: func(c *cli.Context) error {
			if err := p.readCommonFlags(c, formats); err != nil {
				return err
			}
			return action(c)
		},
	}
}

// CommonFlags returns the flags that every command has. The first format is the default.
func CommonFlags(formats []string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: formats[0], Usage: "output `FORMAT`: " + strings.Join(formats, " or ")},
		&cli.BoolFlag{Name: "no-color", Usage: "disable colored output (or set NO_COLOR)"},
		&cli.BoolFlag{Name: "quiet", Aliases: []string{"q"}, Usage: "suppress messages on stderr; list commands print only IDs"},
	}
}

// ClientFlags returns the given flags, followed by the flags that all commands use to connect to a cluster.
func ClientFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.StringFlag{Name: "addr", Value: DefaultAddr, Usage: "coordinator `URL`, or several URLs separated by commas"},
		&cli.StringFlag{Name: "token-file", Usage: "read the API token from `FILE` (or set COHORT_TOKEN)"})
}

// InCategory returns the commands, which the help then lists under the given heading.
func InCategory(heading string, commands ...*cli.Command) []*cli.Command {
	for _, c := range commands {
		c.Category = heading
	}
	return commands
}

// ReasonFlag returns the flag --reason.
func ReasonFlag() cli.Flag {
	return &cli.StringFlag{Name: "reason", Usage: "`TEXT` to record as the reason"}
}
