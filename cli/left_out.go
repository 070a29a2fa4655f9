package cli

import (
	"encoding/json"
	"fmt"
	"strings"

	"cohort/coordinator/wire"
)

// datasetResult is the dataset summary in the result of an import or an extraction.
type datasetResult struct {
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

// printDataset prints what a job read and which rows it left out, with an example location for each reason. It prints
// nothing if the job has not read any data yet.
func (p *program) printDataset(j wire.JobView) error {
	raw := j.Result["dataset"]
	if raw == nil {
		return nil
	}
	var d datasetResult
	if err := json.Unmarshal(raw, &d); err != nil {
		return fmt.Errorf("cannot decode the \"dataset\" field in the result of job %s: %w", j.ID, err)
	}
	if j.Kind == "import" {
		p.printImported(d)
	} else if len(d.LeftOut)+len(d.Warnings)+d.Corrected > 0 {
		p.printf("\n")
	}
	if d.Corrected > 0 {
		p.printf("newer records have corrected %s\n", plural(d.Corrected, "answer"))
	}
	p.printLeftOut(d.LeftOut, d.Warnings)
	return nil
}

func (p *program) printImported(d datasetResult) {
	p.printf("\ndata %s of %s on %s\n", plural(d.Events, "event"), plural(d.Students, "student"), plural(d.Skills, "skill"))
	p.printf("     %s, %.0f %% right", plural(d.Answers, "answer"), 100*d.Right)
	if d.From != "" {
		p.printf(", from %s to %s", d.From, d.To)
	}
	p.printf("\n")
	if len(d.ReadAs) > 0 {
		p.printf("read as %s\n", strings.Join(d.ReadAs, "; "))
	}
}

func (p *program) printLeftOut(leftOut []wire.LeftOut, warnings []string) {
	for _, l := range leftOut {
		p.printf("%s\n", describeLeftOut(l))
	}
	for _, w := range warnings {
		p.printf("warning: %s\n", w)
	}
}

func describeLeftOut(l wire.LeftOut) string {
	text := "left out: " + plural(int(l.Count), l.What) + ", " + l.Reason
	if l.At != "" {
		text += " (" + l.At + ")"
	}
	return text
}
