// Package session holds what one invocation of a command has: its streams, its common flags, its logins and its API clients.
package session

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"

	"golang.org/x/term"

	"cohort/cli/textfit"
	"cohort/coordinator/client"
	"cohort/dataplane/storage/durable"
)

// A Session holds the streams, environment and state of one invocation.
type Session struct {
	In     io.Reader
	Out    *Sink // stdout, for data
	Err    *Sink // stderr, for messages
	Env    map[string]string
	Format string // value of --output, such as table, json or csv
	Quiet  bool
	Color  bool
	Lines  *slog.Logger // receives all stderr messages if the process logs JSON; nil for plain text
	Disk   durable.Disk // stores the saved logins

	// ReportError prints an error as Main prints the error of a command, for a command that continues after it.
	ReportError func(error)

	Version         string   // the version that "cohort version" prints
	OverriddenFlags []string // names of the flags that had several values, of which only the last is used

	Clients      []*client.Client // closed when Main returns
	unresponsive sync.Map         // addresses that were already reported as unresponsive
	tooOld       sync.Once        // prints the warning about a newer cluster
}

// Terminal reports whether stderr is a terminal that supports progress bars and colours.
func (p *Session) Terminal() bool {
	return OnTerminal(p.Err.W) && p.Env["TERM"] != "dumb"
}

// Inform writes a message for the user to stderr, unless --quiet is set.
func (p *Session) Inform(format string, args ...any) {
	switch {
	case p.Quiet:
	case p.Lines != nil:
		p.Lines.Info(strings.TrimSpace(fmt.Sprintf(format, args...))) //nolint:sloglint // a user-facing message, not a constant
	default:
		p.Err.Printf("%s\n", textfit.WrapText(fmt.Sprintf(format, args...), textfit.TerminalWidth(p.Err.W)))
	}
}

// OnTerminal reports whether a stream is a terminal.
func OnTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
