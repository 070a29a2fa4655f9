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

// A dataset's ID depends on the hashes of its files, so the same rows must produce the same file in every version of
// this program and its libraries. If this test fails, the IDs of stored datasets would change. Undo the change; do not
// update the hashes.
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
		{"one event", 1, false, plain, "51c32351665a21b5a822f3cefc2d5c82797fef1858dd70ee01294bc2068e20a4"},
		{"zero values", 3, false, func(int) dataplane.Event { return dataplane.Event{} }, "36b0b1a0cd1cd306c319bd1229eca1be3cff4a635c8b2d5e07281d931b8e8c00"},
		{"response times that are all zero", 100, true, plain, "6baca29621b89fd246610fc3724cd04b7fc6641c16cde653c8403573c86a8427"},
		{"all columns", 3_000, true, func(k int) dataplane.Event {
			e := plain(k)
			e.Elapsed, e.Order, e.Rank = int64(scatter(k)%90_000), int64(k%7)-3, math.MinInt64+int64(k%2)
			return e
		}, "a7d633e0d780e6e8201ef980e03a25dc182ae4691e3fd4de4a1e3a3bec2786e8"},
		{"an order", 50, false, func(k int) dataplane.Event { e := plain(k); e.Order = int64(k); return e }, "7c12e79a2a9e13e7331c7195a10c78854798f7633812695e6eff406d3f90d815"},
		{"a rank", 50, false, func(k int) dataplane.Event { e := plain(k); e.Rank = int64(k); return e }, "dd027895f2bbb2ee8a4e8cb9b3970d0646fcab0f6dbf8558be541450252d03b7"},
		{"long texts", 40, false, func(k int) dataplane.Event {
			e := plain(k)
			e.Item, e.Skill = strings.Repeat(e.Item, 10_000), strings.Repeat("é", int(scatter(k)%5_000))
			return e
		}, "489c4ce2136b1b7dbcc982895d3691b1347587b2dd8d2e60ddd5218b1ffdf53c"},
		{"dictionaries of several megabytes", 100_000, true, func(k int) dataplane.Event { e := plain(k); e.Elapsed = int64(scatter(k)); return e }, "138dfecb77e743b2b152aa26248e1402af29855adef7474d43815f9e2d503ed8"},
		{"two row groups", 1<<20 + 1, false, func(k int) dataplane.Event {
			return dataplane.Event{Student: "s", Time: int64(k >> 12), Correct: k%2 == 0}
		}, "415bd26d4cc5bcc5b2fa4fbc40ed45e02ca10bcffdf6bc301d97460a77dec7e2"},
		{"texts in the first row group only", 1<<20 + 1, false, func(k int) dataplane.Event {
			if k == 0 {
				return plain(k)
			}
			return dataplane.Event{}
		}, "373091da1ba3b5a952e4ae9a497bf4301133215ee8a8306635af9e08991135ee"},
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
		if got := Hash(data); got != c.want {
			t.Errorf("%s: a file of %d bytes with the hash %s, not %s", c.name, len(data), got, c.want)
		}
	}
}

// The tables of a feature set must also produce the same file in every version.
func TestEncodeTable_MatchesGoldenHashes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name string
		rows int
		want string
	}{
		{"no rows", 0, "7bad07b4b05f371a506e7c592f1970df0c8c16d3e400307e32426bdda3712967"},
		{"a few rows", 7, "9c26941620126244898c13a559e27958b67651647e27f14c18fc64e40956b822"},
		{"many pages", 100_000, "1237ff13615cfbef4d1e5703809d7ddf4b118d7ef4d6ac7b404305ea2b64ffcc"},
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
		if got := Hash(data); got != c.want {
			t.Errorf("%s: a file of %d bytes with the hash %s, not %s", c.name, len(data), got, c.want)
		}
	}
}
