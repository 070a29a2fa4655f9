package lake

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"cohort/dataplane"
)

// scatter returns a number that looks random but depends on k alone.
func scatter(k int) uint64 {
	x := uint64(k+1) * 0x9E3779B97F4A7C15
	x = (x ^ x>>30) * 0xBF58476D1CE4E5B9
	return x ^ x>>27
}

// hashDecodedFile hashes the column names, types and values of a Parquet file. The hash does not depend on the compression, the
// pages or the row groups.
func hashDecodedFile(t *testing.T, data []byte, rows int, columns func(has func(string) bool) []TableColumn) string {
	t.Helper()
	var all *dataplane.Table
	remember := func(has func(string) bool) []TableColumn {
		all = emptyTable(columns(has))
		return columns(has)
	}
	err := readParquet(data, int64(rows), batchRows, remember, func(batch *dataplane.Table) error {
		all.Append(batch, 0, batch.Rows())
		return nil
	})
	if err != nil {
		t.Fatalf("decode the file: %v", err)
	}

	var content []byte
	for _, c := range all.Columns {
		content = fmt.Appendf(content, "%s %s %q %d %x\n", c.Name, c.Kind, c.Texts, c.Ints, c.Floats)
	}
	return Hash(content)
}

// The same events must be stored as the same columns and values in every release. The file's bytes may change with a library.
func TestEncodeEvents_MatchesGoldenHashes(t *testing.T) {
	t.Parallel()
	plain := func(k int) dataplane.Event {
		x := scatter(k)
		return dataplane.Event{
			Student: fmt.Sprintf("%032x", k/40), Time: int64(k) * 7_654_321, ID: fmt.Sprintf("%012d", x%1e12),
			Item: fmt.Sprint("item ", x%977), Skill: fmt.Sprint(x % 31), Correct: x%3 == 0,
		}
	}
	for _, c := range []struct {
		name    string
		rows    int
		elapsed bool
		event   func(k int) dataplane.Event
		want    string
	}{
		{"one event", 1, false, plain, "c67ccbc0728f7066f6161996f15ce4b25e41433446df01d461f62cefaf2d3939"},
		{"zero values", 3, false, func(int) dataplane.Event {
			return dataplane.Event{}
		}, "ecc531638752de390ed8b143f7b813359e6532cab613ab6caa3d6c807f611890"},
		{"response times that are all zero", 100, true, plain, "09a3f8b41124d49183cb8a2c524bf264aa4a285178e1c35ed096f96314572dde"},
		{"all columns", 3_000, true, func(k int) dataplane.Event {
			e := plain(k)
			e.Elapsed, e.Order, e.Rank = int64(scatter(k)%90_000), int64(k%7)-3, math.MinInt64+int64(k%2)
			return e
		}, "f4e4033e8c2e6ae723f0f4c627dd399895ee85f1927bfaf8d7a54aeb4df6108e"},
		{"an order", 50, false, func(k int) dataplane.Event {
			e := plain(k)
			e.Order = int64(k)
			return e
		}, "fbe08b7b3d8432908a74c6b47bad41f61000db702587da3bafb22ee916f93610"},
		{"a rank", 50, false, func(k int) dataplane.Event {
			e := plain(k)
			e.Rank = int64(k)
			return e
		}, "d9ba00b3cef923220a8cdf33aa26cf9f50dfb662f7dc5b70f2cafb3ba4f6269f"},
		{"long texts", 40, false, func(k int) dataplane.Event {
			e := plain(k)
			e.Item, e.Skill = strings.Repeat(e.Item, 10_000), strings.Repeat("é", int(scatter(k)%5_000))
			return e
		}, "bf30542f23a80e8173b70ff09a2b8d0d41324afdcd5b5cce3561f550d7321ef0"},
		{"dictionaries of several megabytes", 100_000, true, func(k int) dataplane.Event {
			e := plain(k)
			e.Elapsed = int64(scatter(k))
			return e
		}, "b5a8333689fec442137e9d87b62296f68f00a703e276fd3a3654b35025a7dcdf"},
		{"two row groups", 1<<20 + 1, false, func(k int) dataplane.Event {
			return dataplane.Event{Student: "s", Time: int64(k >> 12), Correct: k%2 == 0}
		}, "2386ba61ee53b79700bc81540254f8964289a45f3c9d5055b07c8d1334cb9938"},
		{"texts in the first row group only", 1<<20 + 1, false, func(k int) dataplane.Event {
			if k == 0 {
				return plain(k)
			}
			return dataplane.Event{}
		}, "a780dac8eee568d2f21b8dcabe63051be843ba63fc5ef33173731a497804da04"},
	} {
		if testing.Short() && c.rows >= 100_000 {
			continue
		}
		rows := make([]dataplane.Event, c.rows)
		for k := range rows {
			rows[k] = c.event(k)
		}
		data, err := encodeEvents(rows, c.elapsed)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		columns := func(has func(string) bool) []TableColumn { return eventColumnsOf(has).columns() }
		if got := hashDecodedFile(t, data, c.rows, columns); got != c.want {
			t.Errorf("%s: the content has the hash %s, want %s", c.name, got, c.want)
		}
	}
}

// The tables of a feature set must also have the same content in every release.
func TestEncodeTable_MatchesGoldenHashes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		rows int
		want string
	}{
		{"no rows", 0, "400b3dc5f37c17c912a6becc2953d55fb2f23dff98f9d3dc2ecfa8f115190bc3"},
		{"a few rows", 7, "dee5efd2afb36a9a428d849dd16afb860dcbc281b9c47b8a87f339c05c17aa2e"},
		{"many pages", 100_000, "a1546fe2c573377172374ac55594a83b29fd09c8ed7c71479ba0b608e058402b"},
	} {
		if testing.Short() && c.rows >= 100_000 {
			continue
		}
		table := &dataplane.Table{Columns: []dataplane.Column{
			{Name: "student", Kind: dataplane.KindText, Texts: make([]string, c.rows)},
			{Name: "answers", Kind: dataplane.KindInt, Ints: make([]int64, c.rows)},
			{Name: "difficulty", Kind: dataplane.KindFloat, Floats: make([]float64, c.rows)},
		}}
		edges := []float64{0, math.Copysign(0, -1), math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, math.SmallestNonzeroFloat64}
		for k := range c.rows {
			table.Columns[0].Texts[k] = fmt.Sprint(k / 9)
			table.Columns[1].Ints[k] = int64(scatter(k) >> 40)
			table.Columns[2].Floats[k] = float64(scatter(k)%1e6) / 1e3
			if k < len(edges) {
				table.Columns[2].Floats[k] = edges[k]
			}
		}
		data, err := encodeTable(table)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		columns := func(func(string) bool) []TableColumn { return columnsOf(table) }
		if got := hashDecodedFile(t, data, c.rows, columns); got != c.want {
			t.Errorf("%s: the content has the hash %s, want %s", c.name, got, c.want)
		}
	}
}
