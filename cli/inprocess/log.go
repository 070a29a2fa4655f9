package inprocess

import (
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/node"
	"cohort/cli/session"
	"cohort/coordinator/jobfile"
)

// LogFlag returns the flag --log, with the given default level.
func LogFlag(level string) cli.Flag {
	return &cli.StringFlag{Name: "log", Value: level, Usage: "minimum log `LEVEL`: debug, info, warn or error"}
}

// LogFormatFlag returns the flag --log-format.
func LogFormatFlag() cli.Flag {
	return &cli.StringFlag{Name: "log-format", Value: node.LogText, Usage: "log `FORMAT`: text or json"}
}

// Logging is a logger that writes to stderr. Its minimum level can be changed at run time.
type Logging struct {
	*slog.Logger
	level *slog.LevelVar
}

// Logger returns a stderr logger that is configured by --log and --log-format.
func Logger(p *session.Session, c *cli.Context) (*slog.Logger, error) {
	l, err := NodeLogger(p, c, "", "")
	return l.Logger, err
}

// NodeLogger is like logger, but also takes the level and the format from a node's configuration file. Flags and their
// environment variables override the file.
func NodeLogger(p *session.Session, c *cli.Context, level, format string) (l Logging, err error) {
	if format == "" || c.IsSet("log-format") {
		format = c.String("log-format")
	}
	l.level = &slog.LevelVar{}
	if err := l.SetLevel(c, level); err != nil {
		return l, err
	}
	o := &slog.HandlerOptions{Level: l.level}
	switch format {
	case node.LogText, "": // empty for commands without --log-format
		l.Logger = slog.New(slog.NewTextHandler(p.Err, o))
	case node.LogJSON:
		l.Logger = slog.New(slog.NewJSONHandler(p.Err, o))
		p.Lines = l.Logger
	default:
		return l, exitcode.Usagef("--log-format %q is unknown; known: text, json", format)
	}
	return l, nil
}

// SetLevel sets the log level from --log if that flag is set, and otherwise from inFile, the value in the configuration
// file.
func (l Logging) SetLevel(c *cli.Context, inFile string) error {
	if inFile == "" || c.IsSet("log") {
		inFile = c.String("log")
	}
	if l.level.UnmarshalText([]byte(inFile)) != nil {
		return exitcode.Usagef("--log %q is unknown; known: debug, info, warn, error", inFile)
	}
	return nil
}

// LogReloadErrors logs the errors that prevented a configuration file from being reloaded.
func (l Logging) LogReloadErrors(err error) {
	faults := []string{err.Error()}
	if spec, ok := errors.AsType[*jobfile.SpecError](err); ok {
		faults = nil
		for _, f := range spec.Faults {
			faults = append(faults, f.String())
		}
	}
	l.Error("the configuration is invalid and was not reloaded; nothing has changed", "faults", strings.Join(faults, "; "))
}

// ReportReload logs which of the changed keys took effect, and which need a restart.
func (l Logging) ReportReload(changed, restart []string) {
	taken := slices.DeleteFunc(changed, func(key string) bool { return slices.Contains(restart, key) })
	l.Info("the configuration was reloaded", "taken_over", taken, "needs_restart", restart)
}
