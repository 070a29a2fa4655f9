package cli

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/fields"
)

// modelDiff is the JSON output of "model diff".
type modelDiff struct {
	A      string              `json:"a"`
	B      string              `json:"b"`
	Fields []fields.Difference `json:"fields"`
}

func (p *program) modelDiffCommand() *cli.Command {
	c := p.command("diff", "A B", "compare the lineage and metrics of two model versions", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		a, err := readShownModel(c.Context, api, c.Args().Get(0))
		if err != nil {
			return err
		}
		other := c.Args().Get(1)
		if strings.HasPrefix(other, "@") {
			other = a.Model + other
		}
		b, err := readShownModel(c.Context, api, other)
		if err != nil {
			return err
		}
		d := modelDiff{A: refOf(&a.ModelVersion), B: refOf(&b.ModelVersion), Fields: fields.Compare(versionFields(a), versionFields(b))}
		if p.format == "json" {
			return p.printJSON(d)
		}
		return p.printModelDiff(d)
	})
	c.Description = "A and B are model versions and use the MODEL syntax described below. To compare two versions of the same model, you can shorten B to @VERSION.\n\n" + refHelp
	return c
}

func (p *program) printModelDiff(d modelDiff) error {
	if len(d.Fields) == 0 {
		p.printf("%s and %s do not differ\n", d.A, d.B)
		return nil
	}
	rows := make([][]string, len(d.Fields))
	for k, f := range d.Fields {
		rows[k] = []string{f.Field, valueOrDash(oneLine(f.A)), valueOrDash(oneLine(f.B))}
	}
	return p.printTable(fmt.Sprintf("FIELD | %s | %s", strings.ToUpper(d.A), strings.ToUpper(d.B)), rows)
}

// versionFields flattens a version's manifest and metrics into fields. Each skill is a separate field, so that a diff
// shows only the skills that were added or removed.
func versionFields(s modelShowOutput) map[string]string {
	if s.External != nil {
		all := fields.Of(s.External)
		all["stage"] = string(s.Stage)
		return all
	}
	m := s.Lineage
	m.Skills = nil
	all := fields.Of(m)
	all["stage"] = string(s.Stage)
	all["skills"] = fmt.Sprint(len(s.Lineage.Skills))
	for _, name := range s.Lineage.Skills {
		all["skill "+name] = "there"
	}
	if s.Found != nil {
		for name, value := range fields.Of(s.Found.Of) {
			all["evaluation.of."+name] = value
		}
		all["evaluation.gain"] = fmt.Sprint(s.Found.Gain)
	}
	return all
}
