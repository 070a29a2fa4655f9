package report

import (
	"encoding/json"
	"fmt"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// DatasetResult is the dataset summary in the result of an import or an extraction.
type DatasetResult struct {
	Events   int            `json:"events"`
	Students int            `json:"students"`
	Skills   int            `json:"skills"`
	ReadAs   []string       `json:"read_as"`
	Answers  int            `json:"answers"`
	From     string         `json:"from"`
	To       string         `json:"to"`
	Right    float64        `json:"right"`
	LeftOut  []wire.LeftOut `json:"left_out"`
	Warnings []string       `json:"warnings"`

	Corrected int `json:"corrected,omitempty"`
}

// PrintDataset prints what a job read and which rows it left out, with an example location for each reason. It prints
// nothing if the job has not read any data yet.
func PrintDataset(p *session.Session, j wire.JobView) error {
	raw := j.Result["dataset"]
	if raw == nil {
		return nil
	}
	var d DatasetResult
	if err := json.Unmarshal(raw, &d); err != nil {
		return fmt.Errorf("cannot decode the \"dataset\" field in the result of job %s: %w", j.ID, err)
	}
	if j.Kind == "import" {
		PrintImported(p, d)
	} else if len(d.LeftOut)+len(d.Warnings)+d.Corrected > 0 {
		p.Printf("\n")
	}
	if d.Corrected > 0 {
		p.Printf("newer records have corrected %s\n", humanize.Plural(d.Corrected, "answer"))
	}
	PrintLeftOut(p, d.LeftOut, d.Warnings)
	return nil
}

// PrintImported prints the summary of an imported dataset.
func PrintImported(p *session.Session, d DatasetResult) {
	p.Printf("\ndata %s of %s on %s\n",
		humanize.Plural(d.Events, "event"), humanize.Plural(d.Students, "student"), humanize.Plural(d.Skills, "skill"))
	p.Printf("     %s, %.0f %% right", humanize.Plural(d.Answers, "answer"), 100*d.Right)
	if d.From != "" {
		p.Printf(", from %s to %s", d.From, d.To)
	}
	p.Printf("\n")
	if len(d.ReadAs) > 0 {
		p.Printf("read as %s\n", strings.Join(d.ReadAs, "; "))
	}
}

// PrintLeftOut prints what a dataset left out, and its warnings.
func PrintLeftOut(p *session.Session, leftOut []wire.LeftOut, warnings []string) {
	for _, l := range leftOut {
		p.Printf("%s\n", DescribeLeftOut(l))
	}
	for _, w := range warnings {
		p.Printf("warning: %s\n", w)
	}
}

// DescribeLeftOut returns the line about one reason for leaving data out.
func DescribeLeftOut(l wire.LeftOut) string {
	text := "left out: " + humanize.Plural(int(l.Count), l.What) + ", " + l.Reason
	if l.At != "" {
		text += " (" + l.At + ")"
	}
	return text
}
