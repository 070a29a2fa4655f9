// Package cli implements the cohort command-line interface. Each command has its own file and is
// built on the API client. Commands write data to stdout and messages to stderr.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/dataplane/storage/durable"
	"cohort/kernels/cuda"
	"cohort/worker/supervise"
)

// Main runs the command line args, where args[0] is the program name, and returns the exit code. It uses the given
// streams and environment instead of those of the process. env holds KEY=VALUE pairs.
func Main(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer, env []string) (code int) {
	if supervise.Asked(args) { // a worker started this process to supervise a command, using the real standard streams
		return supervise.Main(ctx)
	}
	if cuda.IsChild(args) { // a task started this process to access a GPU
		return cuda.ChildMain(args)
	}
	p := &program{in: stdin, out: &sink{w: stdout}, err: &sink{w: stderr}, env: environmentMap(env), disk: durable.OS{}}
	defer func() {
		if r := recover(); r != nil {
			p.report(fmt.Errorf("internal error: %v: this is a bug; set COHORT_DEBUG=1 to print a stack trace", r), nil)
			if p.env["COHORT_DEBUG"] != "" {
				p.err.printf("%s", debug.Stack())
			}
			code = exitFailed
		}
	}()
	defer func() {
		for _, c := range p.clients {
			c.Close()
		}
	}()
	if p.completing(args) {
		p.complete()
		return 0
	}
	call, err := parseArguments(p.commands(), args[min(1, len(args)):])
	if err == nil {
		err = errors.Join(p.run(ctx, call), p.out.failure())
	}
	if err != nil && ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = &exitError{code: exitInterrupted, quiet: true}
	}
	p.report(err, call)
	return exitCode(err, call)
}

// A program holds the streams, environment and state of one invocation.
type program struct {
	in     io.Reader
	out    *sink // stdout, for data
	err    *sink // stderr, for messages
	env    map[string]string
	format string // value of --output, such as table, json or csv
	quiet  bool
	color  bool
	lines  *slog.Logger // receives all stderr messages if the process logs JSON; nil for plain text
	disk   durable.Disk // stores the saved logins

	overriddenFlags []string // see call.overridden

	clients      []*client.Client // closed when Main returns
	unresponsive sync.Map         // addresses that were already reported as unresponsive
	tooOld       sync.Once        // prints the warning about a newer cluster
}

func environmentMap(env []string) map[string]string {
	m := make(map[string]string, len(env))
	for _, e := range env {
		k, v, _ := strings.Cut(e, "=")
		m[k] = v
	}
	return m
}

// commands returns the command tree.
func (p *program) commands() []*cli.Command {
	return []*cli.Command{
		p.demoCommand(), p.devCommand(), p.coordinatorCommand(), p.workerCommand(),
		p.jobCommand(), p.tuneCommand(), p.scheduleCommand(), p.nodeCommand(), p.dataCommand(), p.featureCommand(), p.modelCommand(),
		p.mlflowCommand(),
		p.deployCommand(), p.alertCommand(), p.auditCommand(), p.studentCommand(), p.operatorCommand(), p.tokenCommand(), p.loginCommand(), p.benchCommand(),
		p.applyCommand(), p.docsCommand(), p.doctorCommand(), p.completionCommand(), p.versionCommand(),
	}
}

// run executes a parsed command line.
func (p *program) run(ctx context.Context, call *call) error {
	if call.help {
		return p.help(call)
	}
	if err := p.fillUnsetFlags(call); err != nil {
		return err
	}
	p.overriddenFlags = call.overridden
	app := &cli.App{
		Name: "cohort", Commands: p.commands(), HideHelp: true, HideVersion: true,
		Writer: p.err, ErrWriter: p.err, DisableSliceFlagSeparator: true,
		ExitErrHandler: func(*cli.Context, error) {},
	}
	return app.RunContext(ctx, call.line())
}

// readCommonFlags reads the flags that every command has. formats lists the command's valid output formats.
func (p *program) readCommonFlags(c *cli.Context, formats []string) error {
	p.format = c.String("output")
	p.quiet = c.Bool("quiet")
	if !slices.Contains(formats, p.format) {
		return usagef("--output %q is unknown; known: %s", p.format, strings.Join(formats, ", "))
	}
	p.color = !c.Bool("no-color") && p.env["NO_COLOR"] == "" && p.terminal()
	for _, name := range p.overriddenFlags { // the values may be secret
		p.inform("warning: --%s was given several values, and only the last is used", name)
	}
	return nil
}

// terminal reports whether stderr is a terminal that supports progress bars and colours.
func (p *program) terminal() bool {
	return onTerminal(p.err.w) && p.env["TERM"] != "dumb"
}

// inform writes a message for the user to stderr, unless --quiet is set.
func (p *program) inform(format string, args ...any) {
	switch {
	case p.quiet:
	case p.lines != nil:
		p.lines.Info(strings.TrimSpace(fmt.Sprintf(format, args...))) //nolint:sloglint // a user-facing message, not a constant
	default:
		p.err.printf("%s\n", wrapText(fmt.Sprintf(format, args...), terminalWidth(p.err.w)))
	}
}

// command returns a leaf command with the common flags. args is the argument syntax, such as "JOB", which checkArgs
// enforces.
func (p *program) command(name, args, usage string, flags []cli.Flag, action func(*cli.Context) error) *cli.Command {
	return p.commandWithFormats(name, args, usage, flags, action, "table", "json")
}

// commandWithFormats is like command, but with the given output formats. The first format is the default.
func (p *program) commandWithFormats(
	name, args, usage string, flags []cli.Flag, action func(*cli.Context) error, formats ...string,
) *cli.Command {
	return &cli.Command{
		Name: name, ArgsUsage: args, Usage: usage, HideHelp: true,
		Flags: append(flags, commonFlags(formats)...),
		Action: func(c *cli.Context) error {
			if err := p.readCommonFlags(c, formats); err != nil {
				return err
			}
			return action(c)
		},
	}
}

func commonFlags(formats []string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: formats[0], Usage: "output `FORMAT`: " + strings.Join(formats, " or ")},
		&cli.BoolFlag{Name: "no-color", Usage: "disable colored output (or set NO_COLOR)"},
		&cli.BoolFlag{Name: "quiet", Aliases: []string{"q"}, Usage: "suppress messages on stderr; list commands print only IDs"},
	}
}

// clientFlags returns the given flags, followed by the flags that all commands use to connect to a cluster.
func clientFlags(more ...cli.Flag) []cli.Flag {
	return append(more,
		&cli.StringFlag{Name: "addr", Value: defaultAddr, Usage: "coordinator `URL`, or several URLs separated by commas"},
		&cli.StringFlag{Name: "token-file", Usage: "read the API token from `FILE` (or set COHORT_TOKEN)"})
}
