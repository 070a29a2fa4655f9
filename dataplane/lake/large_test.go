package lake

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"

	"cohort/dataplane"
)

// Each column must use a single encoding, however many values it has. With several encodings, the Arrow library would
// write their page counts in random map order.
func TestEncodeEvents_UsesOneEncodingPerColumn(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("encodes 140,000 events: make test-all runs it")
	}
	var rows []dataplane.Event
	for k := range 140_000 { // the times and the IDs each take more than 1 MiB
		rows = append(rows, dataplane.Event{Student: "s", Time: int64(k) * 7_654_321, ID: fmt.Sprintf("%012d", k), Skill: "a", Elapsed: int64(k)})
	}
	data, err := encodeEvents(rows, true)
	if err != nil {
		t.Fatal(err)
	}
	f, err := file.NewParquetReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for c := range f.MetaData().Schema.NumColumns() {
		chunk, err := f.MetaData().RowGroup(0).ColumnChunk(c)
		if err != nil {
			t.Fatal(err)
		}
		forms := map[parquet.Encoding]bool{}
		for _, s := range chunk.EncodingStats() {
			if s.PageType != 2 { // 2 is a dictionary page
				forms[s.Encoding] = true
			}
		}
		if len(forms) != 1 {
			t.Errorf("the pages of %s have the forms %v", chunk.PathInSchema(), forms)
		}
	}
}
