package postgres

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/tabletest"
)

func TestPostgres_InterpretsTextLikeOtherSources(t *testing.T) {
	t.Parallel()
	tabletest.CheckTexts(t, func(rows [][]string, r *table.Reader) error {
		target := &pgTarget{}
		places := map[string]int{} // by the SQL of a column
		for k, name := range logtest.TextFields() {
			target.columns = append(target.columns, pgconn.FieldDescription{Name: name, DataTypeOID: pgOIDText})
			places["q."+pgQuote(name)] = k
		}
		c, err := target.selectColumns(r.Mapper, "key")
		if err != nil {
			return err
		}
		for k, row := range rows {
			raw := [][]byte{nil} // the key
			for _, name := range c.names[1:] {
				raw = append(raw, []byte(row[places[name]]))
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
