package stage

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// largeLog returns a log of several megabytes with interleaved students. Most of its bytes are in quoted fields with
// line breaks, so that such fields straddle the reader's buffer boundaries. Its second half has rows that must be
// dropped: a repeated header, a missing skill, a duplicate and an implausible time.
func largeLog(rows int) string {
	const header = "id,user,problem,skill,correct,time,ms,note\r\n"
	var b strings.Builder
	b.WriteString(header)
	for k := range rows {
		x := uint64(k/2+1) * 0x9E3779B97F4A7C15 >> 8 // each pair of rows belongs to one answer
		skill, note := fmt.Sprint(x>>12%40+uint64(k%2)), ""
		if k%3 == 0 {
			note = `"` + strings.Repeat("1,ann,p1,\"\"s1\"\",1\r\n", k%17) + `"`
		}
		at := time.Unix(1_700_000_000+int64(k/900), 0).UTC().Format(time.DateTime)
		switch k {
		case rows / 2:
			b.WriteString(header + "\r\n")
		case rows - 9_001:
			skill = "NA"
		case rows - 5_001:
			skill = fmt.Sprint(x >> 12 % 40) // duplicates the previous row
		case rows - 3_001:
			at = "1970-01-01 00:00:09"
		}
		fmt.Fprintf(&b, "%d,student %d,p%d,%s,%d,%s,%d,%s\r\n", k/2, x%1_500, x>>20%700, skill, x>>32%2, at, x>>36%60_000, note)
	}
	return b.String()
}

func TestImport_LargeLogDoesNotDependOnCoreCount(t *testing.T) { //nolint:paralleltest // it changes GOMAXPROCS
	const rows = 60_000
	want, err := os.ReadFile("testdata/large.txt") // must not change; see TestStages_MatchGoldenHashesOfTheirVersion
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	s := wire.ImportSettings{Name: "x", File: "e.csv", Columns: jobfile.Columns{
		Student: "user", Item: "problem", Skill: "skill", Correct: jobfile.Correct{Column: "correct"}, Time: "time", ID: "id", Elapsed: "ms",
	}}
	log := largeLog(rows)
	for _, cores := range []int{1, 8} {
		if testing.Short() && cores == 1 {
			continue
		}
		runtime.GOMAXPROCS(cores)
		b := newStageRunner(t)
		b.at = 1_798_000_000_000
		imported, err := b.run(stagekind.Import, s, map[string]string{"events": b.put(log)})
		if err != nil {
			t.Fatal(err)
		}
		sharded, err := b.run(stagekind.Shard, wire.ShardSettings{MultiSkill: lake.Repeat, Shards: 5, Items: true}, imported.Outputs)
		if err != nil {
			t.Fatal(err)
		}
		if got := string(imported.Result) + "\n" + sharded.Outputs["shards"] + "\n"; got != string(want) {
			t.Errorf("%d cores:\n%s\nwant\n%s", cores, got, want)
		}
		_, err = b.run(stagekind.Import, s, map[string]string{"events": b.put(log + "1,ann,p1,s1,1,noon,5,\r\n" + log)})
		if place := fmt.Sprintf("e.csv, row %d, column", rows+3); err == nil || !strings.Contains(err.Error(), place) {
			t.Errorf("%d cores: %v, want an error in %s", cores, err, place)
		}
	}
}
