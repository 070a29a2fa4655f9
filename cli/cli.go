// Package cli implements the cohort command-line interface. It parses the command line, prints help and completions, and
// runs a command of one of the packages under cli/command. Commands write data to stdout and messages to stderr.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/command/alert"
	"cohort/cli/command/apply"
	"cohort/cli/command/audit"
	"cohort/cli/command/bench"
	"cohort/cli/command/data"
	"cohort/cli/command/demo"
	"cohort/cli/command/deploy"
	"cohort/cli/command/docs"
	"cohort/cli/command/doctor"
	"cohort/cli/command/feature"
	"cohort/cli/command/job"
	"cohort/cli/command/login"
	"cohort/cli/command/mlflow"
	"cohort/cli/command/model"
	"cohort/cli/command/node"
	"cohort/cli/command/operator"
	"cohort/cli/command/schedule"
	"cohort/cli/command/server"
	"cohort/cli/command/student"
	"cohort/cli/command/token"
	"cohort/cli/command/tune"
	"cohort/cli/exitcode"
	"cohort/cli/session"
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
	p := &program{&session.Session{
		In: stdin, Out: &session.Sink{W: stdout}, Err: &session.Sink{W: stderr},
		Env: environmentMap(env), Disk: durable.OS{},
	}}
	p.Version, _ = buildVersion()
	defer func() {
		if r := recover(); r != nil {
			p.report(fmt.Errorf("internal error: %v: this is a bug; set COHORT_DEBUG=1 to print a stack trace", r), nil)
			if p.Env["COHORT_DEBUG"] != "" {
				p.Err.Printf("%s", debug.Stack())
			}
			code = exitcode.Failed
		}
	}()
	defer func() {
		for _, c := range p.Clients {
			c.Close()
		}
	}()
	if p.completing(args) {
		p.complete()
		return 0
	}
	call, err := parseArguments(p.commands(), args[min(1, len(args)):])
	if err == nil {
		p.ReportError = func(failure error) { p.report(failure, call) }
		err = errors.Join(p.run(ctx, call), p.Out.Failure())
	}
	if err != nil && ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = &exitcode.Error{Code: exitcode.Interrupted, Quiet: true}
	}
	p.report(err, call)
	return exitCode(err, call)
}

type program struct{ *session.Session }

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
	s := p.Session
	return []*cli.Command{
		demo.Command(s), server.DevCommand(s), server.CoordinatorCommand(s), server.WorkerCommand(s),
		job.Command(s), tune.Command(s), schedule.Command(s), node.Command(s), data.Command(s), feature.Command(s), model.Command(s),
		mlflow.Command(s), deploy.Command(s), alert.Command(s), audit.Command(s), student.Command(s), operator.Command(s),
		token.Command(s), login.Command(s), bench.Command(s), apply.Command(s), docs.Command(s), doctor.Command(s),
		p.completionCommand(), p.versionCommand(),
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
	p.OverriddenFlags = call.overridden
	app := &cli.App{
		Name: "cohort", Commands: p.commands(), HideHelp: true, HideVersion: true,
		Writer: p.Err, ErrWriter: p.Err, DisableSliceFlagSeparator: true,
		ExitErrHandler: func(*cli.Context, error) {},
	}
	return app.RunContext(ctx, call.line())
}
