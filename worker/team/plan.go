package team

import (
	"encoding"
	"encoding/json"
)

// Plan lists independent parts of a stage, which any member of a team can compute. Every member must build the same plan,
// whatever the size of the team.
type Plan struct {
	parts    []part
	finishes []func() error // run by every member, in order, once it has the results of all parts
}

// part is a computation with one result.
type part struct {
	cost    int // relative to the other parts; it affects only which member computes the part, and when
	compute func() error
	encode  func() ([]byte, error)
	decode  func([]byte) error
}

// AddPart adds a part that sets *result. The result must survive an encoding as JSON, or implement encoding.BinaryMarshaler.
func AddPart[T any](p *Plan, cost int, result *T, compute func() (T, error)) {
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

// Then adds a step that uses the results of the parts.
func (p *Plan) Then(finish func() error) { p.finishes = append(p.finishes, finish) }
