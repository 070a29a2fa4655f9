package lake

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

func exampleLayout() *ShardLayout {
	return JoinShardParts([]ShardPart{
		{Skills: []string{"10", "9"}, Items: []string{"b", "not UTF-8: \xff"}, Columns: shardColumns{Again: true}},
		{},
		{Skills: []string{"2", "9"}, Items: []string{"a", "b"}, Columns: shardColumns{Asked: true}},
	})
}

func TestShardLayout_SurvivesEncoding(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal(exampleLayout())
	if err != nil {
		t.Fatal(err)
	}
	var decoded ShardLayout
	if err := json.Unmarshal(text, &decoded); err != nil {
		t.Fatal(err)
	}
	got := ShardPart{Skills: decoded.skills, Items: decoded.items, Columns: decoded.columns}
	want := ShardPart{
		Skills: []string{"2", "9", "10"}, Items: []string{"b", "not UTF-8: \xff", "a"}, Columns: shardColumns{Again: true, Asked: true},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("layout (-want +got):\n%s", diff)
	}
}

func TestShardLayout_SurvivesCorruptEncodings(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(seedtest.Seed(t), 0))
	valid, err := exampleLayout().MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	for range tiertest.Pick(300, 10_000) {
		var decoded ShardLayout
		size := r.IntN(len(valid))
		if err := decoded.UnmarshalJSON(valid[:size]); err == nil {
			t.Fatalf("the first %d of %d bytes were accepted, want an error", size, len(valid))
		}
		text := slices.Clone(valid)
		text[size] = byte('A' + r.IntN(26)) // still Base64
		_ = decoded.UnmarshalJSON(text)     // only a panic is a failure
	}
}
