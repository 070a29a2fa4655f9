package cli

import (
	"errors"
	"log/slog"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/node"
	"cohort/coordinator/jobfile"
)

func logFlag(level string) cli.Flag {
	return &cli.StringFlag{Name: "log", Value: level, Usage: "minimum log `LEVEL`: debug, info, warn or error"}
}

func logFormatFlag() cli.Flag {
	return &cli.StringFlag{Name: "log-format", Value: node.LogText, Usage: "log `FORMAT`: text or json"}
}

// logging is a logger that writes to stderr. Its minimum level can be changed at run time.
type logging struct {
	*slog.Logger
	level *slog.LevelVar
}

// logger returns a stderr logger that is configured by --log and --log-format.
func (p *program) logger(c *cli.Context) (*slog.Logger, error) {
	l, err := p.nodeLogger(c, "", "")
	return l.Logger, err
}

// nodeLogger is like logger, but also takes the level and the format from a node's configuration file. Flags and their
// environment variables override the file.
func (p *program) nodeLogger(c *cli.Context, level, format string) (l logging, err error) {
	if format == "" || c.IsSet("log-format") {
		format = c.String("log-format")
	}
	l.level = &slog.LevelVar{}
	if err := l.setLevel(c, level); err != nil {
		return l, err
	}
	o := &slog.HandlerOptions{Level: l.level}
	switch format {
	case node.LogText, "": // empty for commands without --log-format
		l.Logger = slog.New(slog.NewTextHandler(p.err, o))
	case node.LogJSON:
		l.Logger = slog.New(slog.NewJSONHandler(p.err, o))
		p.lines = l.Logger
	default:
		return l, usagef("--log-format %q is unknown; known: text, json", format)
	}
	return l, nil
}

// setLevel sets the log level from --log if that flag is set, and otherwise from inFile, the value in the configuration
// file.
func (l logging) setLevel(c *cli.Context, inFile string) error {
	if inFile == "" || c.IsSet("log") {
		inFile = c.String("log")
	}
	if l.level.UnmarshalText([]byte(inFile)) != nil {
		return usagef("--log %q is unknown; known: debug, info, warn, error", inFile)
	}
	return nil
}

// logReloadErrors logs the errors that prevented a configuration file from being reloaded.
func (l logging) logReloadErrors(err error) {
	faults := []string{err.Error()}
	if spec, ok := errors.AsType[*jobfile.SpecError](err); ok {
		faults = nil
		for _, f := range spec.Faults {
			faults = append(faults, f.String())
		}
	}
	l.Error("the configuration is invalid and was not reloaded; nothing has changed", "faults", strings.Join(faults, "; "))
}
