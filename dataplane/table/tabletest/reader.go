package tabletest

import (
	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
)

// Collect collects events.
func Collect(to *[]dataplane.Event) *table.Reader {
	return &table.Reader{
		Mapper: table.NewMapper(logtest.Columns(), mask.New([]byte("k")), table.Bounds{}),
		Emit:   func(e dataplane.Event) error { *to = append(*to, e); return nil },
	}
}
