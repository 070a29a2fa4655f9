package report

import (
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// PrintDataset prints what a job read and which rows it left out, with an example location for each reason. It prints
// nothing if the job has not read any data yet.
func PrintDataset(p *session.Session, j wire.JobView, d *wire.DatasetResult) {
	if d == nil {
		return
	}
	if j.Kind == "import" {
		PrintImported(p, d.ImportResult)
	} else if len(formatNotices(j.Notices, sectionData)) > 0 || d.Corrected > 0 {
		p.Printf("\n")
	}
	if d.Corrected > 0 {
		p.Printf("newer records have corrected %s\n", humanize.Plural(int(d.Corrected), "answer"))
	}
	printNotices(p, j.Notices, sectionData)
}

// PrintImported prints the summary of an imported dataset.
func PrintImported(p *session.Session, d wire.ImportResult) {
	p.Printf("\ndata %s of %s on %s\n",
		humanize.Plural(int(d.Events), "event"), humanize.Plural(int(d.Students), "student"), humanize.Plural(d.Skills, "skill"))
	p.Printf("     %s, %.0f %% right", humanize.Plural(int(d.Answers), "answer"), 100*d.Right)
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
		p.Printf("%s\n", l.Describe())
	}
	for _, w := range warnings {
		p.Printf("warning: %s\n", w)
	}
}
