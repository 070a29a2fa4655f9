package predictions

import (
	"io"

	"cohort/dataplane/format/parquet"
)

// parquetEncoder writes a row group for each batch.
type parquetEncoder struct{ *parquet.Writer }

func newParquetEncoder(w io.Writer) (parquetEncoder, error) {
	out, err := parquet.NewWriter(w, []parquet.Field{
		{Name: "student", Required: true},
		{Name: "item"},
		{Name: "skill", Required: true},
		{Name: "time", Type: parquet.Timestamp, Distinct: true},
		{Name: "p", Type: parquet.Float64, Required: true, Distinct: true},
		{Name: "right", Type: parquet.Int32, Required: true},
		{Name: "fold", Type: parquet.Int32},
		{Name: "id", Distinct: true},
	})
	return parquetEncoder{out}, err
}

func (e parquetEncoder) write(answers []Answer) error {
	c := e.Columns
	for k := range answers {
		a := &answers[k]
		right := int32(0)
		if a.Right {
			right = 1
		}
		c[0].AddText(a.Student, true)
		c[1].AddText(a.Item, a.Item != "")
		c[2].AddText(a.Skill, true)
		c[3].AddInt64(a.Time, a.Time != 0)
		c[4].AddFloat64(a.P(), true)
		c[5].AddInt32(right, true)
		c[6].AddInt32(a.Fold, a.Fold != 0)
		c[7].AddText(a.ID, a.ID != "")
	}
	return e.Flush()
}

func (e parquetEncoder) close() error { return e.Close() }
