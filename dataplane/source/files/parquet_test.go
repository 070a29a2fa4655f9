package files

import (
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"

	"cohort/dataplane"
	"cohort/dataplane/storage/objectstore/objectstoretest"
	"cohort/dataplane/table/logtest"
)

func TestParquet_ReadsAcrossPagesRowGroupsAndBatches(t *testing.T) {
	t.Parallel()
	rows := logtest.Answers(30_000)
	for k := range rows {
		rows[k].Item = strings.Repeat("long ", k%5) + rows[k].Item
	}
	for name, o := range map[string][]parquet.WriterProperty{
		"small_pages":  {parquet.WithDataPageSize(1 << 10), parquet.WithDictionaryPageSizeLimit(2 << 10)},
		"groups":       {parquet.WithMaxRowGroupLength(777)},
		"plain":        {parquet.WithDictionaryDefault(false), parquet.WithCompression(compress.Codecs.Uncompressed)},
		"delta_length": {parquet.WithDictionaryDefault(false), parquet.WithEncoding(parquet.Encodings.DeltaLengthByteArray)},
		"delta":        {parquet.WithDictionaryFor("at", false), parquet.WithEncodingFor("at", parquet.Encodings.DeltaBinaryPacked), parquet.WithDictionaryFor("item", false), parquet.WithEncodingFor("item", parquet.Encodings.DeltaByteArray)},
	} {
		if name == "delta_length" {
			o = []parquet.WriterProperty{parquet.WithDictionaryFor("item", false), parquet.WithEncodingFor("item", parquet.Encodings.DeltaLengthByteArray)}
		}
		dir, got := t.TempDir(), []dataplane.Event{}
		logtest.Put(t, dir, "a.parquet", logtest.ParquetBytes(t, rows, o...))
		extract(t, openLake(t, dir, ""), nil, &got)
		if d := logtest.Diff(rows, got); d != "" {
			t.Error(name, d)
		}
	}
}

func TestParquet_ReadsFilesOfAnySizeFromBucket(t *testing.T) {
	t.Parallel()
	for _, n := range []int{2, 900, 2500, 30_000} {
		rows, got := logtest.Answers(n), []dataplane.Event{}
		s := objectstoretest.StartS3(t)
		s.Put("a.parquet", logtest.ParquetBytes(t, rows, parquet.WithMaxRowGroupLength(10_000)))
		extract(t, openLake(t, s.URL(""), ""), nil, &got)
		if d := logtest.Diff(rows, got); d != "" {
			t.Errorf("%d rows: %s", n, d)
		}
	}
}
