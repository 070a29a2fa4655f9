package lake

import (
	"sync"

	"github.com/klauspost/compress/zstd"

	"cohort/dataplane"
)

// encoderPool lends the encoder that was returned last. An encoder allocates its window when it first gets a large page, so the
// pool's memory follows the number of concurrent calls. A concurrent zstd.Encoder would rotate through one window per core.
type encoderPool struct {
	inUse chan struct{} // a semaphore with one slot per encoder

	mu   sync.Mutex // guards idle
	idle []*zstd.Encoder
}

// newEncoderPool returns a pool with an encoder for each core, but at most one for each part of a dataset.
func newEncoderPool(cores int) *encoderPool {
	size := min(cores, dataplane.Parts)
	p := &encoderPool{inUse: make(chan struct{}, size)}
	for range size {
		e := newEncoder(zstd.WithLowerEncoderMem(true))
		e.EncodeAll(nil, nil) // creates the encoder's channel; see init
		p.idle = append(p.idle, e)
	}
	return p
}

// newEncoder returns an encoder for one page at a time. Its default level is zstdLevel.
func newEncoder(options ...zstd.EOption) *zstd.Encoder {
	options = append(options, zstd.WithZeroFrames(true), zstd.WithEncoderConcurrency(1))
	e, err := zstd.NewWriter(nil, options...)
	if err != nil {
		panic(err) // the options are valid
	}
	return e
}

// encode compresses a page. It reuses the memory of dst.
func (p *encoderPool) encode(dst, page []byte) []byte {
	e := p.take()
	defer p.put(e)
	return e.EncodeAll(page, dst[:0])
}

func (p *encoderPool) take() *zstd.Encoder {
	p.inUse <- struct{}{}
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.idle) - 1
	e := p.idle[last]
	p.idle = p.idle[:last]
	return e
}

func (p *encoderPool) put(e *zstd.Encoder) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, e)
	<-p.inUse
}
