package lake

import (
	"context"
	"slices"

	"cohort/dataplane"
)

// ShardOptions says how a dataset is divided into shards.
type ShardOptions struct {
	MultiSkill string // see ReadAnswers
	Shards     int
	TempDir    string // directory for histories that do not fit in memory; empty selects the system's temporary directory
	// Trim, if not nil, may set optional columns of each history to nil. It is called concurrently.
	Trim func(*dataplane.History)
	Cut  *Cut // see ReadAnswersBefore
}

// Sharder divides a dataset into shards without holding its answers in memory. It produces the same shards as
// ReadAnswers followed by WriteAnswers with nil inputs. Skill numbers, item numbers and the shards' columns are known
// only after the last history, so histories are kept in an encrypted temporary file until then.
type Sharder struct {
	Items []string // item names, as in Answers.Items

	set     ShardSet
	events  int64
	columns shardColumns
	spill   *spill
	numbers []partNumbers // by part
	logs    [][]recordLog // encoded histories, indexed by part and then shard; each log is sorted by masked ID
}

// NewSharder reads a dataset and merges the events of each answer. The caller closes the Sharder.
func NewSharder(ctx context.Context, b Blobs, dataset string, o ShardOptions) (*Sharder, error) {
	return newSharder(ctx, b, dataset, o, heldBytes)
}

// shardBlocks is the memory budget, in bytes, for one part's unflushed histories. It is divided among the shards.
const shardBlocks = 1 << 20

func newSharder(ctx context.Context, b Blobs, dataset string, o ShardOptions, held int) (*Sharder, error) {
	m, err := readManifestFor(ctx, b, dataset, o.MultiSkill)
	if err != nil {
		return nil, err
	}
	if err := checkShards(o.Shards); err != nil {
		return nil, err
	}
	s := &Sharder{
		set:    ShardSet{Dataset: dataset, Mask: m.Mask, MultiSkill: o.MultiSkill, Cut: o.Cut, Shards: make([]ShardInfo, o.Shards)},
		events: m.Events, spill: &spill{dir: o.TempDir, memoryLeft: held}, logs: make([][]recordLog, len(m.Parts)),
	}
	parts := make([]partNames, len(m.Parts))
	columns := make([]shardColumns, len(m.Parts))
	err = inParallel(ctx, len(parts), m.Events, func() func(context.Context, int) error {
		return func(ctx context.Context, k int) (err error) {
			s.logs[k] = make([]recordLog, o.Shards)
			parts[k], err = m.readHistories(ctx, b, k, dataset, o.MultiSkill, o.Cut, func(h *dataplane.Answered) error {
				if o.Trim != nil {
					o.Trim(&h.History)
				}
				columns[k].enableFor(h)
				log := &s.logs[k][dataplane.StudentShard(h.Student, o.Shards)]
				log.tail = appendHistory(log.tail, &h.History)
				return log.flush(s.spill, shardBlocks/max(o.Shards, dataplane.Parts))
			})
			for n := 0; n < o.Shards && err == nil; n++ {
				err = s.logs[k][n].flush(s.spill, 1)
				s.logs[k][n].tail = nil
			}
			return err
		}
	})
	if err != nil {
		s.Close()
		return nil, err
	}
	for _, c := range columns {
		s.columns.add(c)
	}
	s.set.Skills, s.Items, s.numbers = joinNames(parts)
	return s, nil
}

// Write stores the shards, and returns their manifest and its ID. If items is true, the shards include History.Item.
func (s *Sharder) Write(ctx context.Context, b Blobs, items bool) (*ShardSet, string, error) {
	set := s.set
	columns := s.columns
	set.Shards = slices.Clone(set.Shards)
	columns.item = items
	id, err := set.write(ctx, b, s.Items, items, s.events, func(k int, add func(dataplane.History) error) error {
		return s.eachHistory(k, columns, add)
	})
	if err != nil {
		return nil, "", err
	}
	return &set, id, nil
}

// eachHistory merges a shard's histories from all parts, and calls visit for each history in ascending order of masked
// ID.
func (s *Sharder) eachHistory(shard int, columns shardColumns, visit func(dataplane.History) error) error {
	readers := make([]historyReader, len(s.logs))
	for k := range readers {
		readers[k] = historyReader{spill: s.spill, blocks: s.logs[k][shard].blocks, numbers: s.numbers[k]}
		if err := readers[k].advance(); err != nil {
			return err
		}
	}
	for {
		var first *historyReader
		for k := range readers {
			if r := &readers[k]; r.student != "" && (first == nil || r.student < first.student) {
				first = r
			}
		}
		if first == nil {
			return nil
		}
		if err := visit(first.history(columns)); err != nil {
			return err
		}
		if err := first.advance(); err != nil {
			return err
		}
	}
}

// Close removes the temporary file.
func (s *Sharder) Close() { s.spill.close() }
