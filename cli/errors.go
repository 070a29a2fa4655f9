package cli

import (
	"errors"
	"slices"
	"strings"

	"cohort/cli/command/server"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/node"
	"cohort/cli/textfit"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// exitCode maps an error to the process's exit code. All commands share this mapping.
func exitCode(err error, c *call) int {
	if err == nil {
		return 0
	}
	code := exitcode.ClassOf(err)
	plan := c != nil && (c.name() == "cohort job plan" || (c.name() == "cohort apply" && c.hasAny([]string{"dry-run"})))
	if plan && !errors.Is(err, exitcode.ErrWouldChange) && code != exitcode.Interrupted {
		return exitcode.PlanError
	}
	return code
}

// report prints an error to stderr. Job file errors are printed one per line.
func (p *program) report(err error, c *call) {
	var exit *exitcode.Error
	if err == nil || (errors.As(err, &exit) && exit.Quiet) {
		return
	}
	if spec, ok := errors.AsType[*jobfile.SpecError](err); ok {
		for _, f := range spec.Faults {
			p.Err.Printf("%s\n", humanize.OneLine(f.String()))
		}
		return
	}
	name := "cohort"
	if c != nil && c.leaf() != nil {
		name = c.name()
	}
	text := humanize.OneLine(err.Error())
	if rest, ok := strings.CutPrefix(text, name); !ok || rest == "" {
		text = name + ": " + text
	}
	text += p.adviceFor(err)
	if p.Lines != nil {
		p.Lines.Error(text) //nolint:sloglint // a user-facing message, not a constant
		return
	}
	p.Err.Printf("%s\n", textfit.WrapText(text, textfit.TerminalWidth(p.Err.W)))
}

// adviceFor returns a hint to append to an API error whose remedy is specific to the CLI, or "" if there is none.
func (p *program) adviceFor(err error) string {
	var reply *wire.Error
	switch {
	case !errors.As(err, &reply):
		return ""
	case client.NeedsLogin(reply) && len(p.Clients) > 0: // a node has no such client, and does not log in
		return "; log in with \"cohort login HOST:PORT\" or pass --token-file, and use the address without http://"
	case reply.Code == wire.CodeNoLeader && phrase.NoCoordinator.OccursIn(reply.Message):
		if slices.ContainsFunc(p.Clients, (*client.Client).HasConnected) {
			return "; check the network, the coordinators' logs, and --addr or COHORT_ADDR"
		}
		return "; start a cluster with \"cohort dev\", or set --addr or COHORT_ADDR to the address of your cluster"
	case reply.Code == wire.CodeConflict && phrase.Changed.OccursIn(reply.Message):
		return "; check the current state and try again"
	case reply.Code == wire.CodeDenied && phrase.OverrideDenied.OccursIn(reply.Message):
		return "; without TLS, set admin_token in the coordinators' configuration" +
			"; with \"cohort dev\", the token is in its data directory, by default: --token-file " + server.DefaultDevDir + "/" + node.TokenFile
	default:
		return ""
	}
}
