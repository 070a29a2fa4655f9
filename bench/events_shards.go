package bench

import (
	"context"
	"fmt"
	"log/slog"

	"cohort/coordinator/jobfile"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/stream/fetch"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dkt/sequence"
)

// shardedLog holds the shards of a log, and the split of its students.
type shardedLog struct {
	blobs  lake.Blobs
	id     string // of the shard set
	set    *lake.ShardSet
	partOf func(student string) (sequence.Part, error)
}

// splitHistories holds the histories of each sequence.Part.
type splitHistories = [3][]dataplane.History

// load decodes the shards, and splits the students.
func (s *shardedLog) load(ctx context.Context) (splitHistories, error) {
	_, histories, err := fetch.New("", s.blobs, nil, slog.New(slog.DiscardHandler)).Histories(ctx, s.id)
	if err != nil {
		return splitHistories{}, err
	}
	return sequence.Divide(histories.Unpack(), s.partOf)
}

// shard writes the log's shards. withItems adds the items and timestamps of the answers.
func (l Log) shard(ctx context.Context, withItems bool) (*shardedLog, error) {
	imported, masker, err := l.dataset(ctx)
	if err != nil {
		return nil, err
	}
	partOf, err := l.divider(ctx, imported.Data.Columns.Student, masker)
	if err != nil {
		return nil, err
	}
	options := lake.ShardOptions{MultiSkill: imported.Data.MultiSkill, Shards: imported.Data.Shards}
	sharder, err := lake.NewSharder(ctx, imported.Blobs, imported.Dataset, options)
	if err != nil {
		return nil, err
	}
	defer sharder.Close()
	set, id, err := sharder.Write(ctx, imported.Blobs, withItems)
	return &shardedLog{blobs: imported.Blobs, id: id, set: set, partOf: partOf}, err
}

// dataset returns the log's dataset, and the masker of its students.
func (l Log) dataset(ctx context.Context) (*Imported, *mask.Masker, error) {
	if l.Imported != nil {
		return l.Imported, mask.New([]byte(mask.DefaultKey)), nil
	}
	data := jobfile.DefaultSpec().Data
	masker := mask.New(nil) // the key determines the split, so another key would change the results of a simulated log
	events := lake.NewEvents()
	reader := &table.Reader{Mapper: table.NewMapper(data.Columns, masker, table.Bounds{}), Emit: events.Add}
	if err := table.ScanFile(ctx, decode.LocalFile(l.Events), reader); err != nil {
		return nil, nil, err
	}
	blobs := lake.NewMemory()
	_, id, err := lake.WriteDataset(ctx, blobs, events, masker.Fingerprint())
	return &Imported{Blobs: blobs, Dataset: id, Data: data}, masker, err
}

func (l Log) divider(ctx context.Context, studentColumn string, masker *mask.Masker) (func(string) (sequence.Part, error), error) {
	if l.Folds == "" {
		return func(student string) (sequence.Part, error) { return sequence.PartByHash(student, 1, 0.2, 0.2), nil }, nil
	}
	folds, err := table.ReadFolds(ctx, decode.LocalFile(l.Folds), table.FoldOptions{
		Student: studentColumn, Column: l.Column, Mask: masker,
	})
	if err != nil {
		return nil, err
	}
	return func(student string) (sequence.Part, error) {
		fold, ok := folds.Fold(student)
		if !ok {
			return 0, fmt.Errorf("the fold file %s does not list every student of the log", l.Folds)
		}
		return sequence.PartByFold(fold, l.Fold, l.Fold%5+1), nil
	}, nil
}
