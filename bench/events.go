package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"

	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/packed"
	"cohort/dataplane/settings"
	"cohort/dataplane/stream/fetch"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dkt"
	"cohort/dkt/sequence"
	"cohort/kernels"
)

// Log describes an event log and its split, as a job file would.
type Log struct {
	Events, Folds, Column string // paths of the event and folds files, and the fold column's name; without Folds, students are split by hash
	Fold                  int    // the test fold, from 1 to 5; the next fold is the validation fold
	Window                int
}

// shards is the number of shards in a benchmark dataset.
const shards = 16

// NewLogEpoch returns an epoch over a real log, with the standard settings of the DKT benchmarks.
func NewLogEpoch(ctx context.Context, l Log, hidden int) (Epoch, error) {
	e, _, err := openLog(ctx, l, hidden)
	return e, err
}

// openLog imports and shards a log, and returns an epoch over it. The returned reload function repeats only the last
// step of that preparation, in which a worker turns shards into sequences.
func openLog(ctx context.Context, l Log, hidden int) (e Epoch, reload func(context.Context) (dkt.Data, error), err error) {
	e.Name = fmt.Sprintf("log/H=%d", hidden)
	text, err := os.ReadFile(l.Events)
	if err != nil {
		return e, nil, err
	}
	p := &pipeline{blobs: lake.NewMemory(), mask: mask.New(nil)}
	divide, err := l.divider(ctx, p.mask)
	if err != nil {
		return e, nil, err
	}
	reload = func(ctx context.Context) (dkt.Data, error) { return p.sequences(ctx, divide, l.Window) }
	for _, f := range []func(context.Context) error{
		func(ctx context.Context) error { return p.readCSV(ctx, l.Events, text) }, p.writeDataset, p.writeShards,
	} {
		if err := f(ctx); err != nil {
			return e, nil, err
		}
	}
	if e.Data, err = reload(ctx); err != nil {
		return e, nil, err
	}
	if len(e.Data.Train.Seqs) == 0 || len(e.Data.Valid.Seqs) == 0 {
		return e, nil, dkt.ErrNoTrain
	}
	e.Config = protocolConfig(kernels.Shape{Skills: len(p.set.Skills), Embed: hidden, Hidden: hidden, Layers: 1})
	return e, reload, nil
}

// sequences decodes the shards, and cuts the histories of the training and validation students into windows.
func (p *pipeline) sequences(ctx context.Context, divide func(string) (sequence.Part, error), window int) (d dkt.Data, err error) {
	if err := p.loadShards(ctx); err != nil {
		return d, err
	}
	sides, err := sequence.Divide(p.histories.Unpack(), divide)
	if err != nil {
		return d, err
	}
	if d.Train, err = sequence.Build(sides[sequence.Train], window, len(p.set.Skills)); err != nil {
		return d, err
	}
	d.Valid, err = sequence.Build(sides[sequence.Valid], window, len(p.set.Skills))
	return d, err
}

func (l Log) divider(ctx context.Context, mask *mask.Masker) (func(string) (sequence.Part, error), error) {
	if l.Folds == "" {
		return func(student string) (sequence.Part, error) { return sequence.PartByHash(student, 1, 0.2, 0.2), nil }, nil
	}
	folds, err := table.ReadFolds(ctx, decode.LocalFile(l.Folds), table.FoldOptions{
		Student: settings.DefaultColumns().Student, Column: l.Column, Mask: mask,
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

// pipeline holds the intermediate results of importing and sharding a log. Each method performs one step.
type pipeline struct {
	blobs     *lake.Memory
	mask      *mask.Masker
	events    *lake.Events
	dataset   string
	shards    string
	set       *lake.ShardSet
	histories *packed.Histories
}

func (p *pipeline) readCSV(ctx context.Context, file string, text []byte) error {
	p.events = lake.NewEvents()
	f := decode.File{Name: file, Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil }}
	to := &table.Reader{Mapper: table.NewMapper(settings.DefaultColumns(), p.mask, table.Bounds{}), Emit: p.events.Add}
	return table.ScanFile(ctx, f, to)
}

func (p *pipeline) writeDataset(ctx context.Context) (err error) {
	_, p.dataset, err = lake.WriteDataset(ctx, p.blobs, p.events, p.mask.Fingerprint())
	return err
}

func (p *pipeline) writeShards(ctx context.Context) (err error) {
	_, p.shards, err = lake.WriteShards(ctx, p.blobs, p.dataset, "combine", shards)
	return err
}

func (p *pipeline) loadShards(ctx context.Context) (err error) {
	p.set, p.histories, err = fetch.New("", p.blobs, nil, slog.New(slog.DiscardHandler)).Histories(ctx, p.shards)
	return err
}
