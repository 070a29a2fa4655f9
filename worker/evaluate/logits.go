package evaluate

import (
	"encoding/binary"
	"errors"
	"math"
)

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
