package postgres

import (
	"fmt"
	"slices"
	"testing"

	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestPostgres_InterpretsTextLikeOtherSources(t *testing.T) {
	t.Parallel()
	tabletest.CheckTexts(t, func(rows [][]string, r *table.Reader) error {
		c := &pgColumns{}
		for f, name := range r.Names() {
			c.at[f] = 1 + slices.Index(logtest.TextFields(), name) // index 0 is the key column
			_, c.read[f] = pgReader(pgOIDText)
		}
		for k, row := range rows {
			raw := [][]byte{nil}
			for _, text := range row {
				raw = append(raw, []byte(text))
			}
			var v schema.Values
			if _, err := c.values(raw, nil, &v); err != nil {
				return err
			}
			if err := r.Row(func() string { return fmt.Sprint("row ", k+1) }, &v); err != nil {
				return err
			}
		}
		return nil
	})
}
