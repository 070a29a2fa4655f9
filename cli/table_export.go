package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/dataplane/export"
	"cohort/dataplane/storage/durable"
)

const exportHelp = `

Student IDs are masked, and erased students are left out. The command needs the operator role.
The cluster cannot erase a student from an exported file, so erasure certificates list the export.`

// tableRequest starts the download of a table in a format.
type tableRequest func(c *cli.Context, api *client.Client, format string) (client.Table, error)

// exportCommand returns a command that writes a table to a file or to stdout.
func (p *program) exportCommand(args, usage string, flag cli.Flag, request tableRequest) *cli.Command {
	to := &cli.StringFlag{Name: "to", Usage: "output `FILE`; the extension .parquet or .csv selects the format (default: stdout)"}
	action := func(c *cli.Context) error { return p.exportTable(c, request) }
	return p.commandWithFormats("export", args, usage, clientFlags(to, flag), action, export.CSV, export.Parquet)
}

func (p *program) exportTable(c *cli.Context, request tableRequest) error {
	path := c.String("to")
	if err := checkExportPath(path); err != nil {
		return err
	}
	format, err := p.exportFormat(path, c.IsSet("output"))
	if err != nil {
		return err
	}
	api, err := p.client(c)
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
		return download(p.out)
	}
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, download); err != nil {
		return fmt.Errorf("%s was not written: %w", path, err)
	}
	p.inform("wrote %s from dataset %.12s", path, table.Dataset)
	return nil
}

// checkExportPath rejects a destination that cannot be written, before the cluster records an export.
func checkExportPath(path string) error {
	switch {
	case path == "":
		return nil
	case strings.Contains(path, "://"):
		return usagef("--to must be a local file: for a bucket, omit --to and pipe the output to your upload tool")
	case isDirectory(path):
		return usagef("--to %s is a directory: name a file", path)
	}
	if _, err := os.Stat(filepath.Dir(path)); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	return nil
}

// exportFormat returns the format that the file's extension or --output selects.
func (p *program) exportFormat(path string, hasOutputFlag bool) (string, error) {
	byName := jobfile.ScoreFormatOf(path)
	switch {
	case path == "" && p.format == export.Parquet && onTerminal(p.out.w):
		return "", usagef("cannot write Parquet to a terminal: specify a file with --to")
	case hasOutputFlag && byName != "" && byName != p.format:
		return "", usagef("--output is %s, but --to ends in .%s", p.format, byName)
	case hasOutputFlag || path == "":
		return p.format, nil
	case byName == "":
		return "", usagef("--to %s ends in neither .parquet nor .csv: rename it, or select the format with --output", path)
	}
	return byName, nil
}
