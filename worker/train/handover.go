package train

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/worker/collective"
)

// statePosition returns a number that orders training states by progress. The epoch is in the high 32 bits, and the
// step is in the low bits. The result is at least 1, so that 0 can mean no state.
func statePosition(epoch, step int) int64 { return int64(epoch)<<32 + int64(step) + 1 }

// positionOf returns the position of st, or 0 if st is nil.
func positionOf(st *dkt.State) int64 {
	if st == nil {
		return 0
	}
	return statePosition(st.Epoch, st.Step)
}

// agreeOnState brings all members to the same state. They exchange their positions (see statePosition), and adopt the
// most advanced member's state. If the newest checkpoint is further ahead, they load it and exchange positions again,
// because some members may have had to fall back to an older checkpoint.
//
// Up-to-date members start a training step right after the last exchange. A member that takes part in an exchange must
// therefore stay for that step, even if a newer round is waiting; see rounds.Member.MustStay.
func (m *member) agreeOnState(ctx context.Context, g *collective.Group, member dkt.Member, r wire.Round) error {
	checkpointPosition := statePosition(0, 0) // the initial state is always available
	if len(r.Checkpoints) > 0 {
		checkpointPosition = statePosition(r.Checkpoints[0].Epoch, r.Checkpoints[0].Step)
	}
	positions, err := m.exchangePositions(ctx, g, member)
	if err != nil {
		return err
	}

	if slices.Max(positions) < checkpointPosition {
		// No step follows the first exchange, so the member may leave while it loads the checkpoint.
		m.rounds.MustStay.Store(false)
		if err := m.restoreCheckpoint(ctx, r); err != nil {
			return err
		}
		positions, err = m.exchangePositions(ctx, g, member)
		if err != nil {
			return err
		}
	}
	return m.shareNewestState(ctx, g, member, r, positions)
}

// exchangePositions returns the position of each member's state, by rank. It sets MustStay, because the other members
// may start a step right after the exchange.
func (m *member) exchangePositions(ctx context.Context, g *collective.Group, member dkt.Member) ([]int64, error) {
	positions := make([]int64, member.Size)
	positions[member.Rank] = positionOf(m.st)
	m.rounds.MustStay.Store(true)
	if err := g.Reduce(ctx, noEpoch, labelState, positions); err != nil {
		return nil, err
	}
	return positions, nil
}

// restoreCheckpoint loads the round's newest readable checkpoint into m.st, or the initial state if none is readable. A
// gang member loads only r.From, and has no fallback.
func (m *member) restoreCheckpoint(ctx context.Context, r wire.Round) (err error) {
	if m.st != nil {
		m.monitor.countReload()
	}
	if m.gang {
		m.st, err = m.j.Restore(ctx, r.From)
		return err
	}
	for _, c := range r.Checkpoints {
		m.st, err = m.j.Restore(ctx, c.Hash)
		isUnreadable := errors.Is(err, checkpoint.ErrCorrupt) || errors.Is(err, lake.ErrCorrupt) || errors.Is(err, lake.ErrNotFound)
		if !isUnreadable {
			return err
		}
		m.env.Logger.Warn("cannot read a checkpoint: using the previous checkpoint", "epoch", c.Epoch, "step", c.Step,
			"error", err)
	}
	m.st, err = m.j.Restore(ctx, "")
	return err
}

// shareNewestState copies the newest state to all members that are behind. The lowest rank that has the state sends it.
// positions holds each rank's position.
func (m *member) shareNewestState(ctx context.Context, g *collective.Group, member dkt.Member, r wire.Round, positions []int64) error {
	furthest := slices.Max(positions)
	from := slices.Index(positions, furthest)
	var behind []int
	for rank, p := range positions {
		if p < furthest {
			behind = append(behind, rank)
		}
	}
	if len(behind) == 0 {
		return nil
	}

	if member.Rank == from {
		return sendState(ctx, g, from, behind, m.st)
	}
	st, err := receiveState(ctx, g, from, behind, slices.Contains(behind, member.Rank))
	if st != nil {
		m.st = st
		m.monitor.recordReceivedState()
		m.env.Logger.Info("received the training state from the other members", "epoch", st.Epoch, "step", st.Step,
			"from", r.Members[from].Task)
	}
	return err
}

// sendState sends a state to the members that are behind. It first sends the length of the encoding in bytes, and then
// the encoding, packed into int64 values.
func sendState(ctx context.Context, g *collective.Group, from int, behind []int, st *dkt.State) error {
	f, err := checkpoint.State(st, "")
	if err != nil {
		return fmt.Errorf("encode the training state for other members: %w", err)
	}
	words, size, err := readWords(f)
	if err != nil {
		return fmt.Errorf("encode the training state for other members: %w", err)
	}
	if err := g.HandOver(ctx, from, behind, []int64{size}); err != nil {
		return err
	}
	return g.HandOver(ctx, from, behind, words)
}

// readWords packs a file into little-endian int64 values, and pads the last value with zeros. size is the number of bytes without the
// padding. The file is converted in small pieces, because the other members wait meanwhile, and copies of a large state are slow.
func readWords(f io.ReadSeeker) (words []int64, size int64, err error) {
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	if _, err = f.Seek(0, io.SeekStart); err != nil {
		return nil, 0, err
	}
	words = make([]int64, (size+7)/8)
	padded := io.MultiReader(f, bytes.NewReader(make([]byte, 7)))
	for piece := range slices.Chunk(words, 4096) {
		if err := binary.Read(padded, binary.LittleEndian, piece); err != nil {
			return nil, 0, err
		}
	}
	return words, size, nil
}

// wordsToBytes is the inverse of readWords. size is the number of bytes without the padding.
func wordsToBytes(words []int64, size int64) []byte {
	data := make([]byte, 0, 8*len(words))
	for _, word := range words {
		data = binary.LittleEndian.AppendUint64(data, uint64(word))
	}
	return data[:size]
}

// receiveState is the counterpart of sendState. Every member except the sender must call it. It returns a nil state
// unless isBehind is true.
func receiveState(ctx context.Context, g *collective.Group, from int, behind []int, isBehind bool) (*dkt.State, error) {
	header := []int64{0}
	if err := g.HandOver(ctx, from, behind, header); err != nil {
		return nil, err
	}
	// A member that is up to date takes part in the second transfer too, but receives nothing.
	if !isBehind {
		return nil, g.HandOver(ctx, from, behind, nil)
	}
	size := header[0]
	if size < 0 || size > math.MaxInt32*8 {
		return nil, fmt.Errorf("%w: the size of the received training state (%d bytes) is out of range", collective.ErrFrame, size)
	}

	words := make([]int64, (size+7)/8)
	if err := g.HandOver(ctx, from, behind, words); err != nil {
		return nil, err
	}
	st, err := checkpoint.ReadState(bytes.NewReader(wordsToBytes(words, size)))
	if err != nil {
		return nil, fmt.Errorf("decode the training state from another member: %w", err)
	}
	return st, nil
}
