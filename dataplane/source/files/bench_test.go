package files

import (
	"testing"

	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/table"
	"cohort/dataplane/table/logtest"
)

func BenchmarkReadLake(b *testing.B) {
	rows := logtest.Answers(1_000_000)
	for format, encode := range map[string]func(testing.TB, []logtest.Answer) []byte{
		"parquet": func(t testing.TB, rows []logtest.Answer) []byte { return logtest.ParquetBytes(t, rows) }, "csv": logtest.CSVBytes,
	} {
		b.Run(format, func(b *testing.B) {
			dir := b.TempDir()
			days, of := logtest.ByDay(rows)
			for _, day := range days {
				logtest.Put(b, dir, "day="+day+"/part-0."+format, encode(b, of[day]))
			}
			l := openLake(b, dir, "")
			plan, _, err := l.Plan(b.Context(), nil)
			if err != nil {
				b.Fatal(err)
			}
			n := 0
			for b.Loop() {
				events := lake.NewEvents()
				r := &table.Reader{Mapper: table.NewMapper(logtest.Columns(), mask.New([]byte("k")), table.Bounds{}), Emit: events.Add}
				if err := l.Read(b.Context(), plan, r); err != nil {
					b.Fatal(err)
				}
				n += events.Len()
			}
			b.ReportMetric(float64(n)/b.Elapsed().Seconds(), "events/s")
		})
	}
}
