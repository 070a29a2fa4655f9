package student

import (
	"encoding/json"
	"io"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/cli/tableexport"
	"cohort/dataplane/storage/durable"
)

func (p *program) studentExportCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "to", Usage: "output `FILE`, which only you can read (default: stdout)"},
		&cli.StringSliceFlag{
			Name:  "mask-key",
			Usage: "additional mask `KEY` that the coordinators do not have, given as env:NAME, file:PATH or vault:PATH#FIELD",
		},
		&cli.BoolFlag{Name: "exact", Usage: "treat STUDENT as a full ID, and do not match the names of xAPI accounts"})
	c := p.CommandWithFormats("export", "STUDENT", "write the data that the cluster holds about a student", flags, p.exportStudent, "json")
	c.Description = `Writes the student's answers, attempts, group values, features and scores from all courses as
JSON. STUDENT is the ID that your application uses, and is matched as by "cohort student forget".
The exit code is 4 for an unknown student, and 5 for an erased student. Only admins can export a
student, and the audit trail records each request. See "cohort docs student-export".`
	return c
}

func (p *program) exportStudent(c *cli.Context) error {
	path := c.String("to")
	if err := tableexport.CheckExportPath(path); err != nil {
		return err
	}
	maskers, err := p.additionalMaskers(c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	q, err := erasureRequest(c, api, c.Args().Slice(), maskers)
	if err != nil {
		return err
	}
	data, err := api.ExportStudent(c.Context, q.Students[0])
	if err != nil {
		return err
	}
	if path == "" {
		return p.PrintJSON(data)
	}
	writeIndented := func(w io.Writer) error {
		out := json.NewEncoder(w)
		out.SetIndent("", "  ")
		return out.Encode(data)
	}
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o600, writeIndented); err != nil {
		return err
	}
	p.Inform("wrote %s", path)
	return nil
}
