package scores

import (
	"io"
	"strconv"

	"cohort/dataplane/format/parquet"
)

// groupRows is the number of rows in a row group, which is in memory until it is written.
const groupRows = 1 << 16

// exportColumns returns the columns of an export.
func exportColumns(withProgress bool) []parquet.Field {
	all := []parquet.Field{
		{Name: "student"},
		{Name: "skill"},
		{Name: "p", Type: parquet.Float64, Distinct: true},
		{Name: "mastery", Type: parquet.Float64, Distinct: true},
		{Name: "mastered"},
		{Name: "answers", Type: parquet.Int64},
		{Name: "last_id", Distinct: true},
		{Name: "last_time", Type: parquet.Timestamp, Distinct: true},
		{Name: "at", Type: parquet.Timestamp},
		{Name: "model"},
		{Name: "version", Type: parquet.Int64},
		{Name: "status"},
	}
	if !withProgress {
		return all
	}
	return append(all,
		parquet.Field{Name: "done", Type: parquet.Bool},
		parquet.Field{Name: "known", Type: parquet.Float64, Distinct: true},
		parquet.Field{Name: "stuck", Type: parquet.Bool},
	)
}

type parquetEncoder struct {
	*parquet.Writer
	withProgress bool
}

func newParquetEncoder(w io.Writer, withProgress bool) (parquetEncoder, error) {
	out, err := parquet.NewWriter(w, exportColumns(withProgress))
	return parquetEncoder{out, withProgress}, err
}

func (e parquetEncoder) write(h *Header, student string, s *Skill) error {
	c := e.Columns
	c[0].AddText(student, student != "")
	c[1].AddText(s.Name, s.Name != "")
	c[2].AddFloat64(decodedP(s.P))
	c[3].AddFloat64(decodedP(s.Mastery))
	c[4].AddText(s.Mastered, s.Mastered != "")
	c[5].AddInt64(s.Answers, s.Answers != 0)
	c[6].AddText(s.LastID, s.LastID != "")
	c[7].AddInt64(s.LastTime, s.LastTime != 0)
	c[8].AddInt64(h.At, h.At != 0)
	c[9].AddText(h.Model, h.Model != "")
	c[10].AddInt64(int64(h.Version), h.Version != 0)
	c[11].AddText(s.Status, s.Status != "")
	if e.withProgress {
		c[12].AddBool(s.Done, true)
		c[13].AddFloat64(s.Known, true)
		c[14].AddBool(s.Stuck, true)
	}
	if e.Buffered() < groupRows {
		return nil
	}
	return e.Flush()
}

// decodedP returns the float64 that a client gets when it parses p from the HTTP API's JSON. The result can differ
// from float64(p).
func decodedP(p float32) (v float64, valid bool) {
	v, err := strconv.ParseFloat(formatP(p), 64)
	return v, p != None && err == nil
}

func (e parquetEncoder) close() error { return e.Close() }
