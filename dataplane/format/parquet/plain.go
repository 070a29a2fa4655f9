package parquet

import (
	"fmt"

	"github.com/apache/arrow/go/v17/parquet"
)

// plainReader decodes values that are not dictionary-encoded. It appends the values of a batch to one buffer and
// converts that to a single string, so the values share one allocation.
type plainReader struct {
	text valueText
	next nextValue
	buf  []byte // all texts of a batch
	ends []int  // end of each text in buf
}

// nextValue decodes the values of a page one after another.
type nextValue interface {
	// append appends the text of the next value to buf.
	append(buf []byte, t *valueText) ([]byte, error)
}

// byteStreamSplit is the encoding BYTE_STREAM_SPLIT, for which the library has no name.
const byteStreamSplit = parquet.Encoding(9)

// newPlain returns a reader for a page of at most n values in any encoding that uses no dictionary.
func newPlain(t valueText, e parquet.Encoding, data []byte, n int) (textReader, error) {
	p := &plainReader{text: t}
	var err error
	switch {
	case e == parquet.Encodings.Plain && t.width > 0:
		p.next = &fixedWidth{data}
	case e == parquet.Encodings.Plain:
		p.next = &lengthPrefixed{data}
	case e == byteStreamSplit && t.width > 0:
		p.next, err = newSplit(data, t.width, n)
	case e == parquet.Encodings.DeltaBinaryPacked && t.appendInt != nil:
		p.next, err = newDeltas(data)
	case e == parquet.Encodings.DeltaLengthByteArray && t.width == 0:
		p.next, err = newLengths(data, n)
	case e == parquet.Encodings.DeltaByteArray && t.appendInt == nil:
		p.next, err = newPrefixes(data, n)
	default:
		err = fmt.Errorf("the value encoding %v is not supported", e)
	}
	return p, err
}

func (p *plainReader) read(texts []string) (err error) {
	p.buf = p.buf[:0]
	p.ends = p.ends[:0]
	for range texts {
		if p.buf, err = p.next.append(p.buf, &p.text); err != nil {
			return err
		}
		p.ends = append(p.ends, len(p.buf))
	}
	all := string(p.buf)
	from := 0
	for k, end := range p.ends {
		texts[k] = all[from:end]
		from = end
	}
	return nil
}

// fixedWidth decodes values of a fixed width.
type fixedWidth struct{ data []byte }

func (f *fixedWidth) append(buf []byte, t *valueText) ([]byte, error) {
	if len(f.data) < t.width {
		return buf, errShortPage
	}
	raw := f.data[:t.width]
	f.data = f.data[t.width:]
	return t.appendRaw(buf, raw), nil
}

// lengthPrefixed decodes values that are each preceded by their length.
type lengthPrefixed struct{ data []byte }

func (p *lengthPrefixed) append(buf []byte, t *valueText) ([]byte, error) {
	raw, rest, err := cutLengthPrefixed(p.data)
	if err != nil {
		return buf, err
	}
	p.data = rest
	return t.appendRaw(buf, raw), nil
}

// splitBytes decodes BYTE_STREAM_SPLIT: the first bytes of all values, then all second bytes, and
// so on.
type splitBytes struct {
	data  []byte
	n, at int    // number of values, and index of the next one
	value []byte // buffer for one value
}

func newSplit(data []byte, width, n int) (*splitBytes, error) {
	// A page with nulls has fewer values than rows.
	if len(data)%width != 0 || len(data)/width > n {
		return nil, errShortPage
	}
	return &splitBytes{data, len(data) / width, 0, make([]byte, width)}, nil
}

func (s *splitBytes) append(buf []byte, t *valueText) ([]byte, error) {
	if s.at >= s.n {
		return buf, errShortPage
	}
	for k := range s.value {
		s.value[k] = s.data[k*s.n+s.at]
	}
	s.at++
	return t.appendRaw(buf, s.value), nil
}
