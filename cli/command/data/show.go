package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// shownRows is the number of skills and jobs that "data show" lists. JSON output lists more.
const shownRows = 10

// shownDataset is the output of "data show". Counts is nil if the answers cannot be counted.
type shownDataset struct {
	wire.Dataset
	Counts  *wire.DatasetCounts `json:"counts,omitempty"`
	Lineage wire.DatasetLineage `json:"lineage"`
}

func (p *program) dataShowCommand() *cli.Command {
	c := p.Command("show", "DATASET", "show a dataset", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		d, err := p.readDataset(c.Context, api, c.Args().First())
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(d)
		}
		return errors.Join(p.PrintTable("KEY | VALUE", datasetRows(d)), p.printCounts(d), p.printLineage(d.Lineage))
	})
	c.Description = `DATASET is an ID from "cohort data list", or an ID prefix.

Shows the dataset's source, its column mapping, the rows that were left out, the fraction of
correct answers by month and by skill, and the jobs that used it. An answer with several skills
counts as one event per skill.`
	return c
}

func (p *program) readDataset(ctx context.Context, api *client.Client, ref string) (d shownDataset, err error) {
	if d.Dataset, err = api.Dataset(ctx, ref); err != nil {
		return d, err
	}
	if d.Lineage, err = api.DatasetLineage(ctx, d.ID); err != nil {
		return d, err
	}
	if counts, err := api.DatasetCounts(ctx, d.ID); err == nil {
		d.Counts = &counts
	} else {
		p.Inform("warning: cannot count the dataset's answers: %v", err)
	}
	return d, ctx.Err()
}

func datasetRows(d shownDataset) [][]string {
	rows := [][]string{{"id", d.ID}, {"name", d.Name}}
	add := func(key, value string) { rows = append(rows, []string{key, value}) }
	if o := d.Lineage.Origin; o != nil {
		var columns []string
		for _, c := range o.Columns {
			columns = append(columns, c.Field+": "+c.Column)
		}
		add("source", o.Source)
		add("columns", strings.Join(columns, ", "))
		if len(o.ReadAs) > 0 {
			add("read as", strings.Join(o.ReadAs, "; "))
		}
	} else {
		add("source", "unknown: the job that created the dataset was deleted")
	}
	students := humanize.GroupDigits(d.Students)
	if c := d.Counts; c != nil {
		add("answers", humanize.GroupDigits(c.Answers)+", "+fractionCorrect(c.Right, c.Answers)+" right")
		if c.From != 0 {
			add("time", utcText(c.From)+" to "+utcText(c.To))
		}
		each := c.PerStudent
		students += fmt.Sprintf(", with %s to %s answers, %s in the median",
			humanize.GroupDigits(each.Least), humanize.GroupDigits(each.Most), humanize.GroupDigits(each.Median))
	}
	add("events", humanize.GroupDigits(d.Events))
	add("students", students)
	add("skills", humanize.GroupDigits(d.Skills))
	add("mask key", d.Mask)
	add("made", fmt.Sprintf("%s (%s)", utcText(d.Created), humanize.TimeAgo(d.Created, time.Now())))
	add("job file", fmt.Sprintf(`{name: train-%.8s, kind: train, data: {events: "dataset:%s"}}`, d.ID, d.ID))
	return rows
}

func utcText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

func fractionCorrect(right, answers int64) string {
	if answers == 0 {
		return "-"
	}
	return fmt.Sprintf("%.0f %%", 100*float64(right)/float64(answers))
}

func (p *program) printCounts(d shownDataset) error {
	if d.Counts == nil {
		return nil
	}
	skills := d.Counts.BySkill[:min(len(d.Counts.BySkill), shownRows)]
	err := errors.Join(p.printAnswersOf("MONTH", d.Counts.Months, nil), p.printAnswersOf("SKILL", skills, d.Counts.SkillNames))
	if more := int(d.Skills) - len(skills); more > 0 {
		p.Printf("and %s more\n", humanize.Plural(more, "skill"))
	}
	return err
}

func (p *program) printAnswersOf(what string, all []wire.AnswersOf, displayNames map[string]string) error {
	if len(all) == 0 {
		return nil
	}
	var rows [][]string
	for _, a := range all {
		name := cmp.Or(displayNames[a.Name], a.Name)
		rows = append(rows, []string{humanize.OneLine(name), humanize.GroupDigits(a.Answers), fractionCorrect(a.Right, a.Answers)})
	}
	p.Printf("\n")
	return p.PrintTable(what+" | ANSWERS | RIGHT", rows)
}

func (p *program) printLineage(l wire.DatasetLineage) error {
	if len(l.Jobs) == 0 {
		return nil
	}
	if o := l.Origin; o != nil && len(o.LeftOut)+len(o.Warnings) > 0 {
		p.Printf("\n")
		report.PrintLeftOut(p.Session, o.LeftOut, o.Warnings)
	}
	var rows [][]string
	for _, j := range l.Jobs[:min(len(l.Jobs), shownRows)] {
		rows = append(rows, []string{j.ID, j.Kind, string(j.Status), humanize.TimeAgo(j.Submitted, time.Now())})
	}
	p.Printf("\n")
	err := p.PrintTable("JOB | KIND | STATUS | SUBMITTED", rows)
	if more := len(l.Jobs) - len(rows) + l.MoreJobs; more > 0 {
		p.Printf("and %s more\n", humanize.Plural(more, "job"))
	}
	return err
}
