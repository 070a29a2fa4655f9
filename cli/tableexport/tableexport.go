// Package tableexport implements the "export" command that datasets and feature tables have in common.
package tableexport

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/upload"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/export"
	"cohort/dataplane/storage/durable"
)

// ExportHelp is the help text that all exports share.
const ExportHelp = `

Student IDs are masked, and erased students are left out. The command needs the operator role.
The cluster cannot erase a student from an exported file, so erasure certificates list the export.`

// tableRequest starts the download of a table in a format.
type tableRequest func(c *cli.Context, api *client.Client, format string) (client.Table, error)

// ExportCommand returns a command that writes a table to a file or to stdout.
func ExportCommand(p *session.Session, args, usage string, flag cli.Flag, request tableRequest) *cli.Command {
	to := &cli.StringFlag{Name: "to", Usage: "output `FILE`; the extension .parquet or .csv selects the format (default: stdout)"}
	action := func(c *cli.Context) error { return exportTable(p, c, request) }
	return p.CommandWithFormats("export", args, usage, session.ClientFlags(to, flag), action, export.CSV, export.Parquet)
}

func exportTable(p *session.Session, c *cli.Context, request tableRequest) error {
	path := c.String("to")
	if err := CheckExportPath(path); err != nil {
		return err
	}
	format, err := exportFormat(p, path, c.IsSet("output"))
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	table, err := request(c, api, format)
	if err != nil {
		return err
	}
	defer table.Close() //nolint:errcheck // read only

	download := func(w io.Writer) error {
		if _, err := io.Copy(w, table); err != nil {
			return fmt.Errorf("the export is incomplete: %w", err)
		}
		return nil
	}
	if path == "" {
		return download(p.Out)
	}
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, download); err != nil {
		return fmt.Errorf("%s was not written: %w", path, err)
	}
	p.Inform("wrote %s from dataset %.12s", path, table.Dataset)
	return nil
}

// CheckExportPath rejects a destination that cannot be written, before the cluster records an export.
func CheckExportPath(path string) error {
	switch {
	case path == "":
		return nil
	case strings.Contains(path, "://"):
		return exitcode.Usagef("--to must be a local file: for a bucket, omit --to and pipe the output to your upload tool")
	case upload.IsDirectory(path):
		return exitcode.Usagef("--to %s is a directory: name a file", path)
	}
	if _, err := os.Stat(filepath.Dir(path)); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	return nil
}

// exportFormat returns the format that the file's extension or --output selects.
func exportFormat(p *session.Session, path string, hasOutputFlag bool) (string, error) {
	byName := jobfile.ScoreFormatOf(path)
	switch {
	case path == "" && p.Format == export.Parquet && session.OnTerminal(p.Out.W):
		return "", exitcode.Usagef("cannot write Parquet to a terminal: specify a file with --to")
	case hasOutputFlag && byName != "" && byName != p.Format:
		return "", exitcode.Usagef("--output is %s, but --to ends in .%s", p.Format, byName)
	case hasOutputFlag || path == "":
		return p.Format, nil
	case byName == "":
		return "", exitcode.Usagef("--to %s ends in neither .parquet nor .csv: rename it, or select the format with --output", path)
	}
	return byName, nil
}
