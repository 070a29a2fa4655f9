package lake

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"cohort/dataplane"
	"cohort/dataplane/support/intern"
)

// eventFile encodes a stream of events into the same Parquet file that writeParquet would produce. To save memory, it
// keeps each column as its distinct values and compressed pages, except for the outcomes, which take one byte per row.
// Unlike writeParquet, it also ends a row group before a dictionary overflows. It can be reused after finish.
type eventFile struct {
	groupRows       int           // maximum number of rows in a row group
	dictionaryLimit int           // every dictionary must have fewer bytes than this
	groups          []*eventGroup // full row groups
	last            *eventGroup

	// dictionaryBound is an upper bound on the bytes of each string dictionary of last, including the rows that have not
	// been looked up yet. While it is below dictionaryLimit, no row needs an exact check.
	dictionaryBound int
}

// eventGroup is a row group of an eventFile.
type eventGroup struct {
	student, time, id, item, skill, elapsed, order, rank, together, groups, options, firstTry, updated, state, file dictionaryColumn

	correct   []bool
	unchecked int // number of rows added since the last call to check
}

func newEventFile() *eventFile {
	return &eventFile{groupRows: int(parquet.DefaultMaxRowGroupLen), dictionaryLimit: dictionaryBytes, last: newEventGroup()}
}

// reserve sizes the dictionaries of an empty file for the given number of events like example, because most events have a time and an
// ID of their own. It does not affect the file's bytes.
func (f *eventFile) reserve(events int64, example *dataplane.Event) {
	const maxEvents, maxIDBytes = 1 << 20, 64 // limit the waste if the example is not typical
	n := int(min(events, maxEvents))
	f.last.time.ints = intern.SizedInts(n)
	if example.ID != "" {
		f.last.id.texts = intern.SizedTexts(n, min(len(example.ID), maxIDBytes))
	}
}

func newEventGroup() *eventGroup {
	text := dictionaryColumn{isText: true}
	return &eventGroup{student: text, id: text, item: text, skill: text, together: text, groups: text}
}

// byName returns all columns except the "correct" column, by name.
func (g *eventGroup) byName() map[string]*dictionaryColumn {
	return map[string]*dictionaryColumn{
		"student": &g.student, "time": &g.time, "id": &g.id, "item": &g.item, "skill": &g.skill,
		"elapsed": &g.elapsed, "order": &g.order, "rank": &g.rank, "together": &g.together, "groups": &g.groups,
		"options": &g.options, "first_try": &g.firstTry, "updated": &g.updated, "state": &g.state, "file": &g.file,
	}
}

func (g *eventGroup) check(last bool) {
	for _, c := range []*dictionaryColumn{
		&g.student, &g.time, &g.id, &g.item, &g.skill, &g.elapsed, &g.order, &g.rank, &g.together, &g.groups, &g.options, &g.firstTry,
		&g.updated, &g.state, &g.file,
	} {
		c.check(g.unchecked, last)
	}
	g.unchecked = 0
}

// add adds an event. An item or skill number must stand for the same string in all events.
func (f *eventFile) add(e *arrivedEvent) {
	f.dictionaryBound += maxDictionaryGrowth(e)
	if f.dictionaryBound >= f.dictionaryLimit {
		f.makeRoom(e)
	}
	g := f.openGroup()
	row := g.unchecked
	g.student.addRepeated(e.Student, 1)
	g.time.addInt(e.Time)
	g.id.setText(row, e.ID)
	g.item.addNumbered(e.Item, e.item)
	g.skill.addNumbered(e.Skill, e.skill)
	g.elapsed.setInt(row, e.Elapsed)
	g.order.setInt(row, e.Order)
	g.rank.setInt(row, e.Rank)
	g.together.setText(row, e.Together)
	g.groups.setText(row, e.Groups)
	g.options.setInt(row, int64(e.Options))
	g.firstTry.setInt(row, int64(boolToBit(e.FirstTry)))
	g.updated.setInt(row, e.Updated)
	g.state.setInt(row, int64(e.State))
	g.file.setInt(row, int64(e.File))
	g.correct = append(g.correct, e.Correct)
	g.unchecked++
	if g.unchecked == checkRows {
		g.check(false)
	}
}

// maxDictionaryGrowth returns an upper bound on the bytes that an event adds to any one string dictionary.
func maxDictionaryGrowth(e *arrivedEvent) int {
	return lengthBytes + len(e.Student) + len(e.ID) + len(e.Item) + len(e.Skill) + len(e.Together) + len(e.Groups)
}

// makeRoom starts a new row group if e would make a dictionary reach the limit, and tightens f.dictionaryBound. The check
// is exact, so that a file whose dictionaries fit gets no extra row group.
func (f *eventFile) makeRoom(e *arrivedEvent) {
	g := f.last
	largest := max(
		g.student.dictionarySizeWith(g.unchecked, e.Student),
		g.id.dictionarySizeWith(g.unchecked, e.ID),
		g.item.dictionarySizeWith(g.unchecked, e.Item),
		g.skill.dictionarySizeWith(g.unchecked, e.Skill),
		g.together.dictionarySizeWith(g.unchecked, e.Together),
		g.groups.dictionarySizeWith(g.unchecked, e.Groups),
	)
	f.dictionaryBound = largest
	if largest >= f.dictionaryLimit && len(g.correct) > 0 {
		f.endGroup()
		f.dictionaryBound = maxDictionaryGrowth(e)
	}
}

// addSimple is like calling add for each of a student's events. items and skills are the names by number.
func (f *eventFile) addSimple(student string, c *simpleEvents, items, skills []string) {
	bound := f.dictionaryBound + len(student)
	for k, item := range c.item {
		bound += lengthBytes + len(items[item]) + len(skills[c.skill[k]])
	}
	if bound >= f.dictionaryLimit {
		f.addSimpleByRow(student, c, items, skills)
		return
	}
	f.dictionaryBound = bound
	for from, to := 0, 0; from < len(c.time); from = to {
		g := f.openGroup()
		to = from + min(len(c.time)-from, checkRows-g.unchecked, f.groupRows-len(g.correct))
		g.student.addRepeated(student, to-from)
		g.time.waiting = append(g.time.waiting, c.time[from:to]...)
		g.item.addAllNumbered(items, c.item[from:to])
		g.skill.addAllNumbered(skills, c.skill[from:to])
		for k, elapsed := range c.elapsed[from:to] {
			g.elapsed.setInt(g.unchecked+k, elapsed)
		}
		g.correct = append(g.correct, c.correct[from:to]...)
		g.unchecked += to - from
		if g.unchecked == checkRows {
			g.check(false)
		}
	}
}

// addSimpleByRow is the slow path of addSimple, for events that may fill a dictionary.
func (f *eventFile) addSimpleByRow(student string, c *simpleEvents, items, skills []string) {
	for k, time := range c.time {
		e := arrivedEvent{item: c.item[k], skill: c.skill[k]}
		e.Event = dataplane.Event{
			Student: student, Time: time, Item: items[e.item], Skill: skills[e.skill], Correct: c.correct[k], Elapsed: c.elapsed[k],
		}
		f.add(&e)
	}
}

// openGroup returns the row group that takes the next row.
func (f *eventFile) openGroup() *eventGroup {
	if len(f.last.correct) == f.groupRows {
		f.endGroup()
	}
	return f.last
}

// endGroup ends the last row group, and starts an empty group.
func (f *eventFile) endGroup() {
	f.last.check(true)
	f.groups = append(f.groups, f.last)
	f.last = newEventGroup()
}

// rows returns how many events were added.
func (f *eventFile) rows() int {
	n := len(f.last.correct)
	for _, g := range f.groups {
		n += len(g.correct)
	}
	return n
}

// parquetMagic begins and ends a Parquet file.
const parquetMagic = "PAR1"

// fileBuffer is an in-memory file with the Tell method that the Arrow library's page writers require.
type fileBuffer struct{ bytes.Buffer }

// Tell returns the position of the next byte.
func (b *fileBuffer) Tell() int64 { return int64(b.Len()) }

// finish writes the file to out, with a response time column if elapsed is true. At least one event must have been
// added.
func (f *eventFile) finish(out *fileBuffer, elapsed bool) error {
	defer f.reset()
	f.last.check(true)
	groups := append(f.groups, f.last)
	has := map[string]bool{}
	for _, g := range groups {
		for name, c := range g.byName() {
			has[name] = has[name] || !c.isEmpty()
		}
	}
	optional := eventColumnsOf(func(name string) bool { return has[name] })
	optional.elapsed = elapsed
	root, err := parquetSchema(optional.columns())
	if err != nil {
		return err
	}
	footer := metadata.NewFileMetadataBuilder(schema.NewSchema(root), writerProperties(), metadata.KeyValueMetadata{})
	out.WriteString(parquetMagic)
	for k, g := range groups {
		if err := g.write(out, footer.AppendRowGroup(), int16(k), has); err != nil {
			return fmt.Errorf("write Parquet: %w", err)
		}
	}
	made, err := footer.Finish()
	if err != nil {
		return fmt.Errorf("close Parquet: %w", err)
	}
	size, err := made.WriteTo(out, nil)
	if err != nil {
		return fmt.Errorf("close Parquet: %w", err)
	}
	out.Write(binary.LittleEndian.AppendUint32(nil, uint32(size)))
	out.WriteString(parquetMagic)
	return nil
}

func (f *eventFile) reset() {
	for _, c := range f.last.byName() {
		c.reset()
	}
	f.groups = nil
	f.dictionaryBound = 0
	f.last.correct = f.last.correct[:0]
}

// write writes a row group. has[name] is true if that column has a non-zero value anywhere in the file.
func (g *eventGroup) write(out *fileBuffer, meta *metadata.RowGroupMetaDataBuilder, ordinal int16, has map[string]bool) error {
	props := writerProperties()
	columns := g.byName()
	total := int64(0)
	for k := range meta.NumColumns() {
		chunk := meta.NextColumnChunk()
		name := chunk.Descr().Name()
		pages, err := file.NewPageWriter(out, props.Compression(), zstdLevel, chunk, ordinal, int16(k), memory.DefaultAllocator, false, nil, nil)
		if err != nil {
			return err
		}
		var size int64
		if c := columns[name]; c != nil {
			size, err = writeDictionaryColumn(pages, chunk, c, has[name])
		} else {
			w := file.NewColumnChunkWriter(chunk, pages, props).(*file.BooleanColumnChunkWriter)
			_, err = w.WriteBatch(g.correct, nil, nil)
			err = errors.Join(err, w.Close())
			size = w.TotalBytesWritten()
		}
		total += size
		if err != nil {
			return fmt.Errorf("column %s: %w", name, err)
		}
	}
	meta.SetNumRows(len(g.correct))
	return meta.Finish(total, ordinal)
}

// writeDictionaryColumn writes the pages of a column, and returns their size. A column of only empty strings gets no
// minimum and maximum statistics. See writeTexts.
func writeDictionaryColumn(to file.PageWriter, chunk *metadata.ColumnChunkMetaDataBuilder, c *dictionaryColumn, hasValue bool) (int64, error) {
	if len(c.dictionary()) >= dictionaryBytes {
		return 0, fmt.Errorf("a value takes %d bytes, which exceeds the size limit of a Parquet dictionary", len(c.dictionary()))
	}
	props := writerProperties()
	total, err := to.WriteDictionaryPage(file.NewDictionaryPage(memory.NewBufferBytes(c.dictionary()), int32(c.entries()), props.DictionaryPageEncoding()))
	if err != nil {
		return 0, err
	}
	ofPage := metadata.NewStatistics(chunk.Descr(), memory.DefaultAllocator)
	ofChunk := metadata.NewStatistics(chunk.Descr(), memory.DefaultAllocator)
	for _, p := range c.pages {
		switch s := ofPage.(type) {
		case *metadata.Int64Statistics:
			s.Update([]int64{p.low, p.high}, 0)
		case *metadata.ByteArrayStatistics:
			s.Update(byteArrays([]string{c.texts.Text(uint32(p.low)), c.texts.Text(uint32(p.high))}, hasValue), 0)
		}
		statistics, err := encodeStatistics(ofPage, props)
		if err != nil {
			return 0, err
		}
		size, err := to.WriteDataPage(file.NewDataPageV1WithStats(memory.NewBufferBytes(p.compressed), int32(p.rows),
			props.DictionaryIndexEncoding(), parquet.Encodings.RLE, parquet.Encodings.RLE, int32(p.size), statistics))
		if err != nil {
			return 0, err
		}
		total += size
		ofChunk.Merge(ofPage)
		ofPage.Reset()
	}
	statistics, err := encodeStatistics(ofChunk, props)
	if err != nil {
		return 0, err
	}
	chunk.SetStats(statistics)
	return total, to.Close(true, false)
}

// encodeStatistics returns the statistics of a page or a column as the library writes them.
func encodeStatistics(s metadata.TypedStatistics, props *parquet.WriterProperties) (metadata.EncodedStatistics, error) {
	encoded, err := s.Encode()
	encoded.ApplyStatSizeLimits(int(props.MaxStatsSize()))
	encoded.Signed = s.Descr().SortOrder() == schema.SortSIGNED
	return encoded, err
}
