package kafka

import (
	"context"
	"slices"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane/table"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// maxBindings limits the bindings that are cached for a topic.
const maxBindings = 256

// columnReader resolves column names and expressions as for a file. A topic has no header, so the fields of each record serve as
// its header. A record's values therefore never depend on other records. It is safe for concurrent use.
type columnReader struct {
	names  [schema.NumFields]string // the topic's column expressions
	exact  *valueReader             // takes each expression for the exact name of a field
	wanted map[string]bool          // the detect.LooseName of each expression and operand

	suggester detect.FieldSuggester

	mu       sync.Mutex
	bindings map[string]*binding // by the wanted fields that a record has
}

// columnReaders returns a reader for each topic in spans.
func (k *Source) columnReaders(spans []span, r *table.Reader) map[string]*columnReader {
	all := map[string]*columnReader{}
	for _, s := range spans {
		if all[s.topic] == nil {
			all[s.topic] = k.newColumnReader(s.topic, r)
		}
	}
	return all
}

func (k *Source) newColumnReader(topic string, r *table.Reader) *columnReader {
	c := &columnReader{names: r.Columns(), wanted: map[string]bool{}, bindings: map[string]*binding{}}
	inRecord := c.names
	for f, name := range r.FileNames() {
		if name == "" && !r.Rules.Before(schema.SourceRules) {
			inRecord[f] = "" // the column is in the lookup file
		}
	}
	if !r.FixedColumns {
		c.names = topicNames(c.names, k.columns[topic])
		inRecord = topicNames(inRecord, k.columns[topic])
	}
	values := &valueReader{topic: topic, registry: k.registry, rules: r.RecordRules()}
	c.exact = values.withNames(inRecord)
	for _, name := range append(schema.OperandNames(inRecord[:]...), inRecord[:]...) {
		c.wanted[detect.LooseName(name)] = true
	}
	return c
}

// read is like valueReader.read. It lists a record's fields only if the exact names leave a column without a value.
func (c *columnReader) read(ctx context.Context, record *kgo.Record, row *kafkaRow) error {
	if err := c.exact.read(ctx, record, row); err != nil {
		return err
	}
	isMalformed := row.fault != nil && row.fault.Column == ""
	if c.exact.rules.Before(schema.SourceRules) || c.isComplete(row) || isMalformed {
		return nil
	}
	paths, err := c.exact.fieldPaths(ctx, record)
	if err != nil {
		return err
	}
	b, err := c.bindingFor(slices.Clone(paths))
	if err == nil && !b.isExact {
		err = b.read(ctx, record, row)
	}
	slices.Sort(paths) // the fields of an Avro record have no order
	c.suggester.ImproveFault(row.fault, &c.exact.names, paths)
	return err
}

func (c *columnReader) isComplete(row *kafkaRow) bool {
	for f, name := range &c.exact.names {
		if name != "" && row.values[f] == "" {
			return false
		}
	}
	return true
}

// bindingFor returns the binding for records with the given fields. It overwrites paths.
func (c *columnReader) bindingFor(paths []string) (*binding, error) {
	paths = slices.DeleteFunc(paths, func(path string) bool { return !c.wanted[detect.LooseName(path)] })
	slices.Sort(paths)
	paths = slices.Compact(paths)
	var key []byte
	for _, path := range paths {
		key = strconv.AppendQuote(key, path)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if b := c.bindings[string(key)]; b != nil {
		return b, nil
	}
	b, err := newBinding(c.exact, paths)
	if err != nil {
		return nil, err
	}
	if len(c.bindings) == maxBindings {
		clear(c.bindings)
	}
	c.bindings[string(key)] = b
	return b, nil
}
