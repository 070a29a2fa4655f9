package student

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/dataplane/format/spreadsheet"
	"cohort/dataplane/mask"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
)

func (p *program) studentMaskCommand() *cli.Command {
	flags := []cli.Flag{
		&cli.StringFlag{
			Name:  "key",
			Usage: "the job's mask `KEY`, given as " + secret.Forms + ", or public (default: env:MASK_KEY if it is set, otherwise public)",
		},
		&cli.StringFlag{Name: "file", Usage: "read the IDs from `FILE`, in CSV or another format that an import reads"},
		&cli.StringFlag{Name: "column", Usage: "`COLUMN` of --file with the student IDs (default: detected by name)"},
	}
	c := p.CommandWithFormats("mask", "[STUDENT]...", "mask student IDs as an import does", flags, p.studentMask, "text", "csv", "json")
	c.Description = `Masks IDs on this machine, so that you can join exported predictions and scores to your own
tables. It needs no cluster. Without arguments or --file, it reads one ID per line from stdin.

IDs are normalized as in an import: whitespace, invisible characters and the Unicode form do not
matter, and 12.0 is 12. An empty ID gives an empty result.

The text output has one masked ID per input ID. The formats csv and json have the fields student
(as given) and masked, once for each distinct ID. With --file, the default format is csv.
In csv, an ID that a spreadsheet would run as a formula gets a leading apostrophe.`
	return c
}

// maskedStudent is an element of the JSON output of "student mask".
type maskedStudent struct {
	Student string `json:"student"`
	Masked  string `json:"masked"`
}

func (p *program) studentMask(c *cli.Context) error {
	switch {
	case c.IsSet("file") && c.Args().Present():
		return exitcode.Usagef("pass either student IDs or --file, but not both")
	case c.IsSet("column") && !c.IsSet("file"):
		return exitcode.Usagef("--column requires --file")
	case c.IsSet("key") && c.String("key") == "":
		return exitcode.Usagef("--key is empty: pass %s", secret.Forms)
	case c.IsSet("file") && !c.IsSet("output"):
		p.Format = "csv"
	}
	ref := p.MaskReference(c.String("key"))
	key, err := p.MaskKey(ref)
	if err != nil {
		return exitcode.Usagef("--key: %v", err)
	}
	masker := mask.New(key)
	all := []maskedStudent{}
	seen := map[string]bool{}
	err = p.eachStudentID(c, func(id string) error {
		if seen[id] && p.Format != "text" {
			return nil
		}
		id = strings.Clone(id)
		masked, err := table.MaskStudent(masker, id)
		seen[id] = true
		all = append(all, maskedStudent{id, masked})
		return err
	})
	if err != nil {
		return err
	}
	if ref == "" {
		p.Inform("warning: MASK_KEY is not set, so the IDs are masked with the public key. Pass the job's key with --key, or --key public")
	}
	return p.printMasked(all)
}

// eachStudentID calls visit with each ID in the file, the arguments or stdin.
func (p *program) eachStudentID(c *cli.Context, visit func(id string) error) error {
	if c.IsSet("file") {
		return scanStudentColumn(c.Context, c.String("file"), c.String("column"), visit)
	}
	for k, id := range c.Args().Slice() {
		if err := visit(id); err != nil {
			return exitcode.Usagef("argument %d: %v", k+1, err)
		}
	}
	if c.Args().Present() {
		return nil
	}
	lines := bufio.NewScanner(p.In)
	for line := 1; lines.Scan(); line++ {
		if err := visit(lines.Text()); err != nil {
			return fmt.Errorf("stdin, line %d: %w", line, err)
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("read stdin: %w", err)
	}
	return nil
}

// scanStudentColumn calls visit with each value of a file's column. An empty column name selects the student column.
func scanStudentColumn(ctx context.Context, path, column string, visit func(id string) error) error {
	file := decode.LocalFile(path)
	file.FixedEncoding = true
	if column == "" {
		header, err := decode.Header(ctx, file)
		if err != nil {
			return err
		}
		guess := func(header []string) string { return detect.GuessColumns(header).Student }
		if err := decode.CheckGuess(file, header, guess); err != nil {
			return err
		}
		column = guess(header)
		if column == "" {
			if err := file.CheckNames(header...); err != nil {
				return err
			}
			return exitcode.Usagef("%s: cannot detect the student column: pass --column COLUMN. The file has these columns: %s",
				file.Name, strings.Join(header, ", "))
		}
	}
	return table.ScanStudents(ctx, file, column, visit)
}

func (p *program) printMasked(all []maskedStudent) error {
	switch p.Format {
	case "json":
		return p.PrintJSON(all)
	case "csv":
		rows := [][]string{{"student", "masked"}}
		for _, s := range all {
			rows = append(rows, []string{s.Student, s.Masked})
		}
		return spreadsheet.WriteAll(p.Out, rows)
	}
	out := bufio.NewWriter(p.Out)
	for _, s := range all {
		_, _ = out.WriteString(s.Masked + "\n") // Flush returns the error
	}
	return out.Flush()
}
