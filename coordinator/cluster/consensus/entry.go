package consensus

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
)

// An entry is stored as the JSON of a raft.Log with a first field that holds the CRC-32C of the remaining bytes:
//
//	{"CRC":"1a2b3c4d","Index":7,…}
//
// Older releases ignore the CRC field and do not write it, so their entries begin with uncheckedStart.
const (
	checkedStart   = `{"CRC":"`
	checksumFormat = checkedStart + `%08x",`
	checksumSize   = len(`{"CRC":"1a2b3c4d",`)
	uncheckedStart = `{"Index":`
)

func checksumField(rest []byte) []byte {
	return fmt.Appendf(nil, checksumFormat, crc32.Checksum(rest, crc32.MakeTable(crc32.Castagnoli)))
}

func encodeEntry(l *raft.Log) ([]byte, error) {
	text, err := json.Marshal(l)
	if err != nil {
		return nil, fmt.Errorf("log entry %d: %w", l.Index, err)
	}
	return append(checksumField(text[1:]), text[1:]...), nil
}

// decodeEntry decodes the entry that is stored under an index. Its errors wrap ErrCorrupt.
func decodeEntry(text []byte, index uint64, l *raft.Log) error {
	isUnchecked := bytes.HasPrefix(text, []byte(uncheckedStart))
	if !isUnchecked && (len(text) < checksumSize || !bytes.HasPrefix(text, checksumField(text[checksumSize:]))) {
		return fmt.Errorf("%w: log entry %d does not match its checksum", ErrCorrupt, index)
	}
	*l = raft.Log{} // Unmarshal would write into the earlier Data, which an entry in Raft's cache may share
	if err := json.Unmarshal(text, l); err != nil || l.Index != index {
		return fmt.Errorf("%w: log entry %d is unreadable", ErrCorrupt, index)
	}
	return nil
}
