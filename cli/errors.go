package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"syscall"

	"cohort/cli/node"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// Exit codes, as the manual lists them.
const (
	exitFailed      = 1
	exitUsage       = 2
	exitGate        = 3
	exitNotFound    = 4
	exitConflict    = 5
	exitDenied      = 6
	exitUnavailable = 7
	exitJobFailed   = 8
	exitWait        = 124
	exitInterrupted = 130
	exitPlanError   = 255 // "job plan" or "apply --dry-run" failed; these commands use code 1 for pending changes
)

// exitError is an error with an exit code. If quiet is true, the error is not printed.
type exitError struct {
	code  int
	text  string
	quiet bool
}

func (e *exitError) Error() string { return e.text }

func usagef(format string, args ...any) error {
	return &exitError{code: exitUsage, text: fmt.Sprintf(format, args...)}
}

// errWouldChange is returned by "job plan" and "apply --dry-run" if changes are pending.
var errWouldChange = &exitError{code: 1, quiet: true}

// exitCode maps an error to the process's exit code. All commands share this mapping.
func exitCode(err error, c *call) int {
	if err == nil {
		return 0
	}
	code := classOf(err)
	plan := c != nil && (c.name() == "cohort job plan" || (c.name() == "cohort apply" && c.hasAny([]string{"dry-run"})))
	if plan && !errors.Is(err, errWouldChange) && code != exitInterrupted {
		return exitPlanError
	}
	return code
}

func classOf(err error) int {
	var exit *exitError
	var reply *wire.Error
	var operation *net.OpError
	var spec *jobfile.SpecError
	switch {
	case errors.As(err, &spec) && onlySetFlagErrors(spec):
		return exitUsage
	case errors.As(err, &exit):
		return exit.code
	case errors.As(err, &reply):
		return codeOf(reply.Code)
	case errors.Is(err, context.DeadlineExceeded):
		return exitUnavailable
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, node.ErrLocked):
		return exitConflict
	case errors.As(err, &operation):
		return exitUnavailable
	case errors.Is(err, fs.ErrNotExist):
		return exitNotFound
	default:
		return exitFailed
	}
}

// onlySetFlagErrors reports whether all of a job's validation errors come from --set flags.
func onlySetFlagErrors(e *jobfile.SpecError) bool {
	return !slices.ContainsFunc(e.Faults, func(f jobfile.Fault) bool { return !f.Set })
}

func codeOf(c wire.Code) int {
	switch c {
	case wire.CodeGate:
		return exitGate
	case wire.CodeNotFound:
		return exitNotFound
	case wire.CodeConflict, wire.CodeRolledBack, wire.CodePostponed, wire.CodeOlderRun:
		return exitConflict
	case wire.CodeDenied, wire.CodeUnauthenticated:
		return exitDenied
	case wire.CodeNoLeader, wire.CodeTooMany:
		return exitUnavailable
	default:
		return exitFailed
	}
}

// report prints an error to stderr. Job file errors are printed one per line.
func (p *program) report(err error, c *call) {
	var exit *exitError
	if err == nil || (errors.As(err, &exit) && exit.quiet) {
		return
	}
	if spec, ok := errors.AsType[*jobfile.SpecError](err); ok {
		for _, f := range spec.Faults {
			p.err.printf("%s\n", oneLine(f.String()))
		}
		return
	}
	name := "cohort"
	if c != nil && c.leaf() != nil {
		name = c.name()
	}
	text := oneLine(err.Error())
	if rest, ok := strings.CutPrefix(text, name); !ok || rest == "" {
		text = name + ": " + text
	}
	text += p.adviceFor(err)
	if p.lines != nil {
		p.lines.Error(text) //nolint:sloglint // a user-facing message, not a constant
		return
	}
	p.err.printf("%s\n", wrapText(text, terminalWidth(p.err.w)))
}

// adviceFor returns a hint to append to an API error whose remedy is specific to the CLI, or "" if there is none.
func (p *program) adviceFor(err error) string {
	var reply *wire.Error
	switch {
	case !errors.As(err, &reply):
		return ""
	case client.NeedsLogin(reply) && len(p.clients) > 0: // a node has no such client, and does not log in
		return "; log in with \"cohort login HOST:PORT\" or pass --token-file, and use the address without http://"
	case reply.Code == wire.CodeNoLeader && strings.Contains(reply.Message, "no coordinator responds"):
		if slices.ContainsFunc(p.clients, (*client.Client).HasConnected) {
			return "; check the network, the coordinators' logs, and --addr or COHORT_ADDR"
		}
		return "; start a cluster with \"cohort dev\", or set --addr or COHORT_ADDR to the address of your cluster"
	case reply.Code == wire.CodeConflict && strings.Contains(reply.Message, "has changed"):
		return "; check the current state and try again"
	case reply.Code == wire.CodeDenied && strings.Contains(reply.Message, "only an admin may override gates"):
		return "; without TLS, set admin_token in the coordinators' configuration" +
			"; with \"cohort dev\", the token is in its data directory, by default: --token-file " + defaultDevDir + "/" + node.TokenFile
	default:
		return ""
	}
}
