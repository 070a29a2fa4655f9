package stage

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// BenchmarkImportAndShard imports and shards a million answers in the form that "cohort data simulate" writes.
func BenchmarkImportAndShard(b *testing.B) {
	const rows, perStudent, skills, itemsPerSkill = 1_000_000, 60, 30, 40
	log := bytes.NewBufferString("order_id,user_id,problem_id,skill_id,skill_name,correct\n")
	scatter := func(k int) uint64 { return uint64(k*k+1) * 0x9E3779B97F4A7C15 >> 32 }
	for k := range rows {
		skill, x := scatter(k/10)%skills, scatter(k)
		fmt.Fprintf(log, "%d,%d,%d,%d,skill %[4]d,%d\n", k+1, k/perStudent+1, skill*itemsPerSkill+x%itemsPerSkill, skill, x>>20%2)
	}
	env := task.Env{Blobs: lake.NewMemory(), Progress: func(wire.Progress) {}, Logger: slog.New(slog.DiscardHandler), TempDir: b.TempDir()}
	file, err := lake.Write(b.Context(), env.Blobs, log.Bytes())
	if err != nil {
		b.Fatal(err)
	}
	run := func(kind stagekind.Kind, settings any, inputs map[string]string) map[string]string {
		text, err := json.Marshal(settings)
		if err != nil {
			b.Fatal(err)
		}
		stage := wire.Stage{Kind: kind, Settings: text, Inputs: inputs, Code: stagekind.VersionAt(kind, wire.FeatureLevel)}
		r, err := allTasks().Run(b.Context(), env, wire.Assignment{At: 1_798_000_000_000, Level: wire.FeatureLevel, Stage: stage})
		if err != nil {
			b.Fatal(err)
		}
		return r.Outputs
	}
	columns := jobfile.Columns{Student: "user_id", Item: "problem_id", Skill: "skill_id", Correct: jobfile.Correct{Column: "correct"}, Time: "order_id"}
	b.SetBytes(int64(log.Len()))
	b.ReportAllocs()
	for b.Loop() {
		dataset := run(stagekind.Import, wire.ImportSettings{File: "log.csv", Columns: columns}, map[string]string{"events": file})
		run(stagekind.Shard, wire.ShardSettings{MultiSkill: lake.Combine, Shards: 16, Items: true}, dataset)
	}
}
