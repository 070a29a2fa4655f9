package lake

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/support/intern"
)

// ShardPart is what the shards need to know about one part of a dataset. It can be encoded with gob.
type ShardPart struct {
	Skills, Items []string // in order of first occurrence
	Columns       shardColumns
}

// ShardLayout has the facts of a whole dataset on which each shard depends. It is safe for concurrent use.
type ShardLayout struct {
	skills, items             []string // in the order that Answers documents
	skillNumbers, itemNumbers map[string]int32
	columns                   shardColumns
}

// JoinShardParts returns the layout of a dataset, given all its parts.
func JoinShardParts(parts []ShardPart) *ShardLayout {
	var skills, items intern.Texts
	l := &ShardLayout{}
	for _, p := range parts {
		numbersIn(&skills, p.Skills)
		numbersIn(&items, p.Items)
		l.columns.add(p.Columns)
	}
	l.skills = slices.SortedFunc(slices.Values(skills.All()), dataplane.Shortlex)
	l.items = items.All()
	l.skillNumbers = indexOf(l.skills)
	l.itemNumbers = indexOf(l.items)
	return l
}

func indexOf(names []string) map[string]int32 {
	index := make(map[string]int32, len(names))
	for k, name := range names {
		index[name] = int32(k)
	}
	return index
}

func (l *ShardLayout) numbersOf(p ShardPart) (numbers partNumbers) {
	for _, skill := range p.Skills {
		numbers.skills = append(numbers.skills, l.skillNumbers[skill])
	}
	for _, item := range p.Items {
		numbers.items = append(numbers.items, l.itemNumbers[item])
	}
	return numbers
}

// MarshalJSON encodes the layout for another worker. It wraps gob, because JSON would alter a name that is not
// valid UTF-8. The format must not be stored.
func (l *ShardLayout) MarshalJSON() ([]byte, error) {
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(ShardPart{Skills: l.skills, Items: l.items, Columns: l.columns}); err != nil {
		return nil, err
	}
	return json.Marshal(data.Bytes())
}

// UnmarshalJSON reverses MarshalJSON.
func (l *ShardLayout) UnmarshalJSON(text []byte) error {
	var data []byte
	if err := json.Unmarshal(text, &data); err != nil {
		return err
	}
	var whole ShardPart
	if err := gob.NewDecoder(bytes.NewReader(data)).Decode(&whole); err != nil {
		return err
	}
	*l = *JoinShardParts([]ShardPart{whole})
	return nil
}
