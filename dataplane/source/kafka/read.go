package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"

	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// partitionsAhead is the number of partitions that are fetched concurrently. Rows are still delivered in order, so
// later partitions only buffer a few chunks.
const partitionsAhead = 4

// kafkaRow is a record with its values.
type kafkaRow struct {
	offset     int64
	tombstone  bool          // the record has no value
	fault      *schema.Fault // nil if values is valid
	values     schema.Values
	unreadable [schema.NumFields]bool // the fields whose values are unknown because of a fault
}

func (r *kafkaRow) isKnown(f schema.Field) bool { return !r.unreadable[f] }

// kafkaChunk holds the records from one fetch response, or the error that ended reading.
type kafkaChunk struct {
	rows []kafkaRow
	err  error
}

// Read implements source.Source.
func (k *Source) Read(ctx context.Context, plan json.RawMessage, r *table.Reader) error {
	p, err := parseKafkaPlan(plan)
	if err != nil {
		return err
	}
	var spans []span
	for _, s := range p.spans() {
		if s.hasRecords() {
			spans = append(spans, s)
		}
	}
	if err := k.checkSpans(ctx, spans); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	defer group.Wait()
	defer stop()
	queue := make(chan chan kafkaChunk, partitionsAhead-1)
	names := r.Columns()
	defer r.NameColumns(names)
	readers := k.columnReaders(spans, r)
	for _, v := range readers {
		v.exact.readsChanges = p.ReadsChanges
	}
	if k.registry != nil && !r.Rules.Before(schema.TimeRules) {
		k.registry.options = append(localTimes(), avroOptions()...)
	}
	group.Go(func() {
		defer close(queue)
		for _, s := range spans {
			out := make(chan kafkaChunk, 2)
			select {
			case queue <- out:
			case <-ctx.Done():
				return
			}
			group.Go(func() { k.readSpan(ctx, s, readers[s.topic], out) })
		}
	})
	for _, s := range spans {
		out, ok := <-queue
		if !ok {
			return ctx.Err()
		}
		r.NameColumns(readers[s.topic].names)
		if err := passRows(s, out, r); err != nil {
			return err
		}
		if ctx.Err() != nil { // s may not have been read to its end
			return ctx.Err()
		}
	}
	return nil
}

// passRows passes the rows of one partition to r.
func passRows(s span, in <-chan kafkaChunk, r *table.Reader) error {
	var row *kafkaRow
	at := func() string { return fmt.Sprintf("%s, offset %d", s.place(), row.offset) }
	for chunk := range in {
		if chunk.err != nil {
			return chunk.err
		}
		for k := range chunk.rows {
			row = &chunk.rows[k]
			var err error
			switch {
			case row.tombstone:
				r.SkipRow(table.Tombstone, at)
			case row.fault != nil && row.fault.Text == table.DeleteEvent:
				r.SkipRow(table.DeleteEvent, at)
			case row.fault != nil:
				err = r.RejectUnlessFiltered(at, row.fault, &row.values, row.isKnown)
			default:
				err = r.Row(at, &row.values)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// checkSpans returns an error unless all records of the spans can still be read.
func (k *Source) checkSpans(ctx context.Context, spans []span) error {
	var topics []string
	for _, s := range spans {
		if len(topics) == 0 || topics[len(topics)-1] != s.topic {
			topics = append(topics, s.topic)
		}
	}
	if len(topics) == 0 {
		return nil
	}
	current, err := k.listOffsets(ctx, topics)
	if err != nil {
		return err
	}
	at := map[string]span{}
	for _, s := range (kafkaPlan{Topics: current}).spans() {
		at[s.place()] = s
	}
	for _, s := range spans {
		has, ok := at[s.place()]
		if !ok {
			return s.errorf("the partition no longer exists: its topic was recreated after a job planned to read up to offset %d", s.End)
		}
		if err := checkOffsets(has, s); err != nil {
			return err
		}
	}
	return k.checkLogs(ctx, spans)
}

// readSpan fetches the records of a partition, extracts their values, sends them to out and then closes out. If it
// cannot read all of s, it sends an error first, unless ctx has ended.
func (k *Source) readSpan(ctx context.Context, s span, values *columnReader, out chan<- kafkaChunk) {
	defer close(out)
	send := func(c kafkaChunk) bool {
		select {
		case out <- c:
			return true
		case <-ctx.Done():
			return false
		}
	}
	f := fetcher{k: k, span: s, next: s.Start, comparedEpoch: -1}
	for f.next < s.End {
		records, err := f.fetch(ctx)
		if err != nil {
			send(kafkaChunk{err: err})
			return
		}
		rows := make([]kafkaRow, len(records))
		for j, record := range records {
			rows[j].offset = record.Offset
			rows[j].tombstone = record.Value == nil
			if rows[j].tombstone {
				continue
			}
			if err := values.read(ctx, record, &rows[j]); err != nil {
				send(kafkaChunk{err: err})
				return
			}
		}
		if len(rows) > 0 && !send(kafkaChunk{rows: rows}) {
			return
		}
	}
}
