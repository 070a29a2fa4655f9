// Package checkpoint reads and writes model weights and complete training states as safetensors
// files (huggingface.co/docs/safetensors). A file consists of an eight-byte header length, a JSON
// header and the tensor data. The header's metadata holds all non-tensor values and the SHA-256 of
// the data, which every reader verifies.
package checkpoint

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"cohort/kernels"
)

// ErrCorrupt is wrapped by every error about a corrupt or invalid file.
var ErrCorrupt = errors.New("checkpoint is corrupt")

// Limits of a file, in bytes. The format's own limit for the header is 100 MB.
const (
	maxHeader = 100_000_000
	maxData   = 8 << 30
)

// tensor is one named float32 array.
type tensor struct {
	name  string
	shape []int
	data  []float32
}

// entry describes a tensor in the JSON header.
type entry struct {
	Type    string   `json:"dtype"`
	Shape   []int    `json:"shape"`
	Offsets [2]int64 `json:"data_offsets"`
}

const (
	metaKey = "__metadata__"
	hashKey = "data_sha256"
)

// headerOf returns the bytes of a file that come before its data.
func headerOf(tensors []tensor, meta map[string]string) ([]byte, error) {
	header := map[string]any{}
	var at int64
	sum := sha256.New()
	for _, t := range tensors {
		to := at + 4*int64(len(t.data))
		header[t.name] = entry{"F32", t.shape, [2]int64{at, to}}
		at = to
		kernels.HashFloats(sum, t.data)
	}
	meta[hashKey] = hex.EncodeToString(sum.Sum(nil))
	header[metaKey] = meta
	text, err := json.Marshal(header)
	if err != nil {
		return nil, fmt.Errorf("encode checkpoint header: %w", err)
	}
	for len(text)%8 != 0 {
		text = append(text, ' ')
	}
	if len(text) > maxHeader {
		return nil, fmt.Errorf("the names of skills and items take %d bytes, but the maximum in a checkpoint is %d", len(text), maxHeader)
	}
	return append(binary.LittleEndian.AppendUint64(nil, uint64(len(text))), text...), nil
}

// contents is a parsed file. Its data field holds all tensors, concatenated.
type contents struct {
	entries map[string]entry
	data    []float32
	meta    map[string]string
}

// readContents parses the bytes of a File in the given format. The error wraps ErrCorrupt if they are invalid, and
// featurelevel.ErrTooOld if they need a later release.
func readContents(from io.Reader, format string) (*contents, error) {
	r := bufio.NewReaderSize(from, bufferSize)
	header, err := readHeader(r)
	if err != nil {
		return nil, err
	}
	c := &contents{entries: map[string]entry{}}
	if err := json.Unmarshal(header[metaKey], &c.meta); err != nil {
		return nil, fmt.Errorf("%w: cannot decode the metadata: %w", ErrCorrupt, err)
	}
	if err := checkFormat(c.meta, format); err != nil {
		// A reader that verifies a hash reports a corrupt version number only at the end.
		if _, readErr := io.Copy(io.Discard, r); readErr != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, readErr)
		}
		return nil, err
	}
	delete(header, metaKey)
	for name, text := range header {
		var e entry
		if err := json.Unmarshal(text, &e); err != nil {
			return nil, fmt.Errorf("%w: tensor %q: %w", ErrCorrupt, name, err)
		}
		c.entries[name] = e
	}
	size, err := c.size()
	if err != nil {
		return nil, err
	}
	return c, c.readData(r, size)
}

// readHeader reads the JSON header.
func readHeader(r io.Reader) (map[string]json.RawMessage, error) {
	var size [8]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, fmt.Errorf("%w: cannot read the header length: %w", ErrCorrupt, err)
	}
	n := binary.LittleEndian.Uint64(size[:])
	if n > maxHeader {
		return nil, fmt.Errorf("%w: a header of %d bytes is too large", ErrCorrupt, n)
	}
	text, err := io.ReadAll(io.LimitReader(r, int64(n))) // the buffer grows as data arrives, so a corrupt length cannot cause a huge allocation
	if err == nil && uint64(len(text)) < n {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, fmt.Errorf("%w: invalid header: %w", ErrCorrupt, err)
	}
	var header map[string]json.RawMessage
	if err := json.Unmarshal(text, &header); err != nil {
		return nil, fmt.Errorf("%w: invalid header: %w", ErrCorrupt, err)
	}
	return header, nil
}

// size returns the length of the data in bytes. It returns an error unless the tensors cover the
// data without gaps.
func (c *contents) size() (at int64, err error) {
	names := make([]string, 0, len(c.entries))
	for name, e := range c.entries {
		if !e.isConsistent() {
			return 0, fmt.Errorf("%w: tensor %q has an invalid type, shape or offsets: %s %v at %v", ErrCorrupt, name, e.Type, e.Shape, e.Offsets)
		}
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(c.entries[a].Offsets[1], c.entries[b].Offsets[1]) })
	for _, name := range names {
		e := c.entries[name]
		if e.Offsets[0] != at {
			return 0, fmt.Errorf("%w: tensor %q begins at byte %d, not %d", ErrCorrupt, name, e.Offsets[0], at)
		}
		at = e.Offsets[1]
	}
	return at, nil
}

// isConsistent reports whether an entry is float32 and its offsets fit its shape.
func (e entry) isConsistent() bool {
	count := int64(1)
	for _, d := range e.Shape {
		if d < 0 || int64(d) > maxData || count > maxData/max(int64(d), 1) {
			return false
		}
		count *= int64(d)
	}
	from, to := e.Offsets[0], e.Offsets[1]
	return e.Type == "F32" && from >= 0 && to <= maxData && to-from == 4*count
}

// readData reads size bytes of data and checks that nothing follows and that the hash is right. It
// allocates memory only as data arrives, because size may be wrong.
func (c *contents) readData(r io.Reader, size int64) error {
	sum := sha256.New()
	piece := make([]byte, bufferSize)
	for left := size; left > 0; {
		p := piece[:min(left, bufferSize)]
		switch _, err := io.ReadFull(r, p); {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return fmt.Errorf("%w: the tensor data is shorter than the expected %d bytes", ErrCorrupt, size)
		case err != nil:
			return fmt.Errorf("read checkpoint: %w", err)
		}
		sum.Write(p)
		if len(c.data)+len(p)/4 > cap(c.data) {
			c.data = slices.Grow(c.data, int(min(size/4-int64(len(c.data)), max(3*int64(len(c.data)), bufferSize))))
		}
		first := len(c.data)
		c.data = c.data[:first+len(p)/4]
		added := c.data[first:]
		for k := range added {
			added[k] = math.Float32frombits(binary.LittleEndian.Uint32(p[4*k:]))
		}
		left -= min(left, bufferSize)
	}
	switch _, err := io.ReadFull(r, piece[:1]); {
	case err == nil:
		return fmt.Errorf("%w: the tensor data is longer than the expected %d bytes", ErrCorrupt, size)
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("read checkpoint: %w", err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != c.meta[hashKey] {
		return fmt.Errorf("%w: the hash of the tensor data is %s; expected %q", ErrCorrupt, got, c.meta[hashKey])
	}
	return nil
}
