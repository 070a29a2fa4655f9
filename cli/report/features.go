package report

import (
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

// printFeatureSummary prints the result of a job of kind features.
func printFeatureSummary(p *session.Session, set *wire.FeaturesResult) {
	if set == nil {
		return
	}
	if set.ID == wire.ErasedFile {
		p.Printf("\nfeatures deleted, because a student was erased: run the job again\n")
		return
	}
	p.Printf("\nfeatures of %s, %s and %s, %s\n",
		humanize.Plural(int(set.Students), "student"), humanize.Plural(set.Skills, "skill"),
		humanize.Plural(int(set.Items), "item"), humanize.FormatCutoff(set.Cut))
	p.Printf("         cohort feature export %.12s --table users --to users.parquet\n", set.ID)
}
