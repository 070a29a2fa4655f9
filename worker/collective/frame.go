package collective

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
)

// A frame is a header of headerLen bytes followed by a payload, both in native byte order. A machine with the
// opposite byte order sees a reversed magic number and rejects the frame. The header's layout, by byte offset:
//
//	 0 checksum  uint32  CRC-32C of the rest of the frame
//	 4 magic     uint32  "CHR2"
//	 8 kind      uint8
//	 9 phase     uint8   reduction phase: scatter or gather
//	10 rank      uint16  sender's rank
//	12 values    uint32  number of values in the payload
//	16 stage     uint64  first 8 bytes of SHA-256(job NUL stage)
//	24 round     uint64
//	32 epoch     uint32
//	36 step      uint32
//	40 call      uint32  reduction number, starting at 1 (bye: number of completed reductions)
//	44 total     uint32  length of the vector (hello: number of members)
//	48 offset    uint32  index of the first value (hello: receiver's rank; abort: lost member's rank)
//	52 wide      uint32  bit k is set if block k is int64, see pack.go (sparse: payload length in bytes)
const (
	magic     = 0x32524843
	headerLen = 56
	frameLen  = headerLen + tableLen + chunkLen // the longest frame
	// batchLen is the maximum length of a write. Each write wakes the peer, which costs more than copying a frame.
	batchLen = 2 * frameLen

	// maxTotal is the limit on the length of a vector, in elements.
	maxTotal = 1 << 31
)

type kind uint8

const (
	kindHello  kind = 1 // the first frame on a connection, from both sides
	kindData   kind = 2
	kindBeat   kind = 3 // heartbeat
	kindBye    kind = 4 // the sender is leaving the round and needs no more data
	kindAbort  kind = 5 // the round has failed; offset is the rank of the lost member
	kindSparse kind = 6 // data with all-zero rows omitted (see sparse.go); offset is relative to the span
	kindProbe  kind = 7 // replaces the hello on a connection that only checks the link (see probe.go)
	kindPing   kind = 8 // like kindProbe, but without data
)

type phase uint8

const (
	phaseNone    phase = 0
	phaseScatter phase = 1 // the sender's values for a span, sent to the member that sums that span
	phaseGather  phase = 2 // the sum of a span, from the member that summed it
)

// header is a frame's header without the magic number and checksum. The frame layout above describes the fields.
type header struct {
	kind   kind
	phase  phase
	rank   uint16
	values uint32
	stage  uint64
	round  uint64
	epoch  uint32
	step   uint32
	call   uint32
	total  uint32
	offset uint32
	wide   uint32
}

// stageKey returns the number that identifies a stage in frames.
func stageKey(job, stage string) uint64 {
	sum := sha256.Sum256([]byte(job + "\x00" + stage))
	return binary.LittleEndian.Uint64(sum[:])
}

// sealFrame writes the header and checksum into b, and returns the complete frame. The payload of h.length() bytes must
// already be at b[headerLen:].
func sealFrame(b []byte, h *header) []byte {
	b = b[:headerLen+h.length()]
	order := binary.NativeEndian
	order.PutUint32(b[4:], magic)
	b[8] = byte(h.kind)
	b[9] = byte(h.phase)
	order.PutUint16(b[10:], h.rank)
	order.PutUint32(b[12:], h.values)
	order.PutUint64(b[16:], h.stage)
	order.PutUint64(b[24:], h.round)
	order.PutUint32(b[32:], h.epoch)
	order.PutUint32(b[36:], h.step)
	order.PutUint32(b[40:], h.call)
	order.PutUint32(b[44:], h.total)
	order.PutUint32(b[48:], h.offset)
	order.PutUint32(b[52:], h.wide)
	order.PutUint32(b, checksum(b))
	return b
}

// checksum returns the CRC-32C of a whole frame, leaving out the four bytes that hold it.
func checksum(frame []byte) uint32 {
	return crc32.Checksum(frame[4:], crc32.MakeTable(crc32.Castagnoli)) // MakeTable returns the same table each time
}

// parseHeader reads a header of headerLen bytes. It checks everything but the checksum.
func parseHeader(b []byte) (header, error) {
	order := binary.NativeEndian
	if m := order.Uint32(b[4:]); m != magic {
		return header{}, fmt.Errorf("%w: wrong magic number %08x", ErrFrame, m)
	}
	h := header{
		kind: kind(b[8]), phase: phase(b[9]), rank: order.Uint16(b[10:]), values: order.Uint32(b[12:]),
		stage: order.Uint64(b[16:]), round: order.Uint64(b[24:]),
		epoch: order.Uint32(b[32:]), step: order.Uint32(b[36:]), call: order.Uint32(b[40:]),
		total: order.Uint32(b[44:]), offset: order.Uint32(b[48:]), wide: order.Uint32(b[52:]),
	}
	return h, h.check()
}

// check returns an error that wraps ErrFrame if the fields contradict each other.
func (h *header) check() error {
	if h.kind < kindHello || h.kind > kindPing {
		return fmt.Errorf("%w: unknown frame kind %d", ErrFrame, h.kind)
	}
	if !h.hasValues() {
		if h.values != 0 || h.wide != 0 || h.phase != phaseNone {
			return fmt.Errorf("%w: a frame of kind %d must not have a payload", ErrFrame, h.kind)
		}
		return nil
	}
	if h.phase != phaseScatter && h.phase != phaseGather {
		return fmt.Errorf("%w: unknown phase %d", ErrFrame, h.phase)
	}
	if !h.hasValidSize() {
		return fmt.Errorf("%w: the header's value count %d is invalid or does not match its size field %d", ErrFrame, h.values, h.wide)
	}
	if uint64(h.offset)+uint64(h.values) > uint64(h.total) || h.total > maxTotal {
		return fmt.Errorf("%w: %d values at offset %d are out of range for a total of %d", ErrFrame, h.values, h.offset, h.total)
	}
	return nil
}

// hasValues reports whether the frame has a payload.
func (h *header) hasValues() bool { return h.kind == kindData || h.kind == kindSparse }

// hasValidSize reports whether h.values and h.wide are valid for a frame with a payload.
func (h *header) hasValidSize() bool {
	if h.values == 0 || h.values > chunkVals {
		return false
	}
	if h.kind == kindSparse {
		table := uint32(paddedTableLen(int(h.values)))
		return h.wide >= table && h.wide <= table+8*h.values
	}
	return uint64(h.wide)>>((h.values+blockVals-1)/blockVals) == 0
}

// readFrame reads one frame into b, which must have room for frameLen bytes. Errors from reading the header are
// returned unwrapped, so io.EOF means that the stream ended between two frames.
func readFrame(r io.Reader, b []byte) (header, error) {
	if _, err := io.ReadFull(r, b[:headerLen]); err != nil {
		return header{}, err
	}
	h, err := parseHeader(b)
	if err != nil {
		return header{}, err
	}
	b = b[:headerLen+h.length()]
	if _, err := io.ReadFull(r, b[headerLen:]); err != nil {
		return header{}, fmt.Errorf("read frame payload: %w", err)
	}
	want := binary.NativeEndian.Uint32(b)
	got := checksum(b)
	if want != got {
		return header{}, fmt.Errorf("%w: the checksum is %08x, not %08x", ErrFrame, got, want)
	}
	if h.kind == kindSparse && !isSparsePayload(b[headerLen:], int(h.values)) {
		return header{}, fmt.Errorf("%w: the table of rows does not match the payload", ErrFrame)
	}
	return h, nil
}
