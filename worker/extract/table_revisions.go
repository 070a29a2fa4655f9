package extract

import (
	"fmt"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// warnOfTableRevisions warns if data.columns.updated cannot do for a PostgreSQL table what it does for files and topics. cohort takes
// each row of a table for the current form of its answer.
func warnOfTableRevisions(c *config, carried carriedOver) []string {
	columns := c.s.Columns
	if c.source.Kind != "postgres" {
		return nil
	}
	if changed := carried.revisions.Changed; columns.Updated == settings.FirstRecord && changed > 0 {
		return []string{fmt.Sprintf("updated rows have replaced %s. data.columns.updated: %s chooses only among the table's "+
			"current rows. To keep first tries, read a table that has a row for each try",
			formatCount(changed, "stored answer", "stored answers"), settings.FirstRecord)}
	}
	key := c.source.Postgres.Filled().Key
	hasOneRowPerID := detect.ContainsColumn(schema.OperandNames(columns.ID), key)
	if !columns.HasRevisions() || hasOneRowPerID {
		return nil
	}
	return []string{"if several rows of a table belong to one answer, data.columns.updated chooses only their outcome. A newer row does not " +
		"replace the skills, move the answer or withdraw it. Read a view that has only each answer's newest row, and remove data.columns.updated"}
}
