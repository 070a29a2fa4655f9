package tracking

import (
	"cmp"
	"encoding/binary"
	"encoding/json/jsontext"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/format/jsonscan"
)

// Float is a float64 with protobuf's JSON encoding. NaN and the infinities are encoded as strings, and other numbers
// are also accepted as strings.
type Float float64

// MarshalJSON implements json.Marshaler.
func (f Float) MarshalJSON() ([]byte, error) {
	switch x := float64(f); {
	case math.IsNaN(x):
		return []byte(`"NaN"`), nil
	case math.IsInf(x, 1):
		return []byte(`"Infinity"`), nil
	case math.IsInf(x, -1):
		return []byte(`"-Infinity"`), nil
	default:
		return strconv.AppendFloat(nil, x, 'g', -1, 64), nil
	}
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (f *Float) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	text, err := d.ReadValue()
	if err != nil {
		return err
	}
	x, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
	if err != nil {
		return jsonscan.NewTypeError[float64](d, string(text))
	}
	*f = Float(x)
	return nil
}

// Point is a value of a metric.
type Point struct {
	Key   string `json:"key"`
	Value Float  `json:"value"`
	Time  int64  `json:"timestamp"`
	Step  int64  `json:"step"`
	// The embedded *Of is set in a logged model's points, and nil in a run's points.
	*Of
}

// Of identifies the logged model, run and dataset that a point was measured on.
type Of struct {
	Model   string `json:"model_id"`
	Run     string `json:"run_id"`
	Dataset string `json:"dataset_name,omitempty"`
	Digest  string `json:"dataset_digest,omitempty"`
}

// appendTo appends the stored form of a point: the key, the bits of the value, the time and step as varints, and a
// flag. The flag is 1 if the strings of Of follow, and 0 otherwise. Strings are length-prefixed.
func (p Point) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(appendText(b, p.Key), math.Float64bits(float64(p.Value)))
	b = binary.AppendVarint(binary.AppendVarint(b, p.Time), p.Step)
	if p.Of == nil {
		return binary.AppendVarint(b, 0)
	}
	b = binary.AppendVarint(b, 1)
	for _, text := range []string{p.Model, p.Run, p.Dataset, p.Digest} {
		b = appendText(b, text)
	}
	return b
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendVarint(b, int64(len(text))), text...)
}

// pointReader reads the format that appendTo writes. After an error, it sets broken and its results are meaningless.
type pointReader struct {
	rest   []byte
	broken bool
}

func (r *pointReader) number() int64 {
	n, size := binary.Varint(r.rest)
	r.take(int64(cmp.Or(size, -1)))
	return n
}

func (r *pointReader) take(n int64) (taken []byte) {
	r.broken = r.broken || n < 0 || n > int64(len(r.rest))
	if r.broken {
		return make([]byte, 8)
	}
	taken = r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *pointReader) text() string { return string(r.take(r.number())) }

// DecodePoints returns the points in a series that have the given key, or all points if key is empty.
func DecodePoints(series []byte, key string) (points []Point, err error) {
	keys := map[string]string{} // interns the keys
	for r := (pointReader{rest: series}); len(r.rest) > 0; {
		name := r.take(r.number())
		p := Point{Value: Float(math.Float64frombits(binary.LittleEndian.Uint64(r.take(8))))}
		p.Time = r.number()
		p.Step = r.number()
		if r.number() != 0 {
			p.Of = &Of{Model: r.text(), Run: r.text(), Dataset: r.text(), Digest: r.text()}
		}
		if r.broken {
			return nil, errors.New("a metric point is truncated")
		}
		if key != "" && key != string(name) {
			continue
		}
		p.Key = keys[string(name)]
		if p.Key == "" {
			p.Key = string(name)
			keys[p.Key] = p.Key
		}
		points = append(points, p)
	}
	return points, nil
}

// History is like DecodePoints, but sorts the points by key, time, step and value. It also removes duplicates, which a
// client creates when it retries after a lost response.
func History(series []byte, key string) ([]Point, error) {
	points, err := DecodePoints(series, key)
	order := func(a, b Point) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Time, b.Time), cmp.Compare(a.Step, b.Step), cmp.Compare(a.Value, b.Value), compareOf(a.Of, b.Of))
	}
	slices.SortFunc(points, order)
	return slices.CompactFunc(points, func(a, b Point) bool { return order(a, b) == 0 }), err
}

// compareOf orders a logged model's points by dataset and run. A run's points have no Of and compare equal.
func compareOf(a, b *Of) int {
	if a == nil || b == nil {
		return 0
	}
	return cmp.Or(cmp.Compare(a.Dataset, b.Dataset), cmp.Compare(a.Digest, b.Digest), cmp.Compare(a.Run, b.Run))
}

// isLater reports whether p supersedes another point as a metric's latest value. It compares step, then time, then
// value, treating NaN as 0.
func (p Point) isLater(than Point) bool {
	zeroForNaN := func(f Float) Float {
		if math.IsNaN(float64(f)) {
			return 0
		}
		return f
	}
	return cmp.Or(cmp.Compare(p.Step, than.Step), cmp.Compare(p.Time, than.Time), cmp.Compare(zeroForNaN(p.Value), zeroForNaN(than.Value))) > 0
}

// withLatest merges newly logged points into a list of each metric's latest point, and returns the new list, sorted by
// key. A logged model has one latest point per metric, dataset and run. The input is not modified.
func withLatest(latest, more []Point) []Point {
	if len(more) > 0 {
		latest = slices.Clone(latest)
	}
	for _, p := range more {
		k, ok := slices.BinarySearchFunc(latest, p, func(a, b Point) int { return cmp.Or(cmp.Compare(a.Key, b.Key), compareOf(a.Of, b.Of)) })
		if !ok {
			latest = slices.Insert(latest, k, p)
		} else if p.isLater(latest[k]) {
			latest[k] = p
		}
	}
	return latest
}
