package evaluate

import (
	"encoding"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
)

// plan lists independent parts of an evaluation, which any member of a team can compute. Every member must build the same plan,
// whatever the size of the team.
type plan struct {
	parts    []part
	finishes []func() error // run by every member, in order, once it has the results of all parts
}

// part is a computation with one result.
type part struct {
	cost    int // roughly, nanoseconds per test answer; it affects only which member computes the part, and when
	compute func() error
	encode  func() ([]byte, error)
	decode  func([]byte) error
}

// addPart adds a part that sets *result. The result must survive an encoding as JSON, or implement encoding.BinaryMarshaler.
func addPart[T any](p *plan, cost int, result *T, compute func() (T, error)) {
	added := part{
		cost: cost,
		compute: func() (err error) {
			*result, err = compute()
			return err
		},
		encode: func() ([]byte, error) { return json.Marshal(result) },
		decode: func(data []byte) error { return json.Unmarshal(data, result) },
	}
	if own, ok := any(result).(interface {
		encoding.BinaryMarshaler
		encoding.BinaryUnmarshaler
	}); ok {
		added.encode = own.MarshalBinary
		added.decode = own.UnmarshalBinary
	}
	p.parts = append(p.parts, added)
}

// then adds a step that uses the results of the parts.
func (p *plan) then(finish func() error) { p.finishes = append(p.finishes, finish) }

// logits holds a model's logits for consecutive test answers.
type logits struct {
	byItem  []float32
	bySkill []float32 // see predictWithBySkill; nil, or as long as byItem
}

// MarshalBinary implements encoding.BinaryMarshaler.
func (l *logits) MarshalBinary() ([]byte, error) {
	data := make([]byte, 0, 4*(1+len(l.byItem)+len(l.bySkill)))
	data = binary.LittleEndian.AppendUint32(data, uint32(len(l.byItem)))
	for _, column := range [][]float32{l.byItem, l.bySkill} {
		for _, z := range column {
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(z))
		}
	}
	return data, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (l *logits) UnmarshalBinary(data []byte) error {
	if len(data) < 4 || int(binary.LittleEndian.Uint32(data)) >= len(data)/4 {
		return errors.New("the logits are truncated")
	}
	count := int(binary.LittleEndian.Uint32(data))
	all := make([]float32, len(data)/4-1)
	for k := range all {
		all[k] = math.Float32frombits(binary.LittleEndian.Uint32(data[4+4*k:]))
	}
	*l = logits{byItem: all[:count:count]}
	if len(all) > count {
		l.bySkill = all[count:]
	}
	return nil
}
