package checkpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/lake"
)

// LearnedLayer is one blob of item statistics. An item's entry in Questions overrides its entries in the layers below.
type LearnedLayer struct {
	Learned
	// Bases holds the hashes of the layers below this one, lowest first. The layer Bases[i] has Bases[:i] as its own
	// bases.
	Bases []string
}

// layerBlob is the JSON form of a layer. A layer without bases is stored as a plain Learned. Any other layer stores its
// sums under Changed, so that an older binary finds no sums instead of mistaking one layer for the whole stack.
type layerBlob struct {
	*Learned
	Bases   []string `json:"bases,omitempty"`
	Changed *Learned `json:"changed,omitempty"`
}

// ReadLearnedLayer reads the blob with the given hash, without its bases.
func ReadLearnedLayer(ctx context.Context, b lake.Blobs, hash string) (*LearnedLayer, error) {
	text, err := lake.Read(ctx, b, hash)
	if err != nil {
		return nil, fmt.Errorf("cannot read the item statistics: %w", err)
	}
	blob := layerBlob{Learned: &Learned{}}
	if err := json.Unmarshal(text, &blob); err != nil {
		return nil, fmt.Errorf("%w: cannot decode the item statistics %s: %w", ErrCorrupt, hash, err)
	}
	if blob.Changed != nil {
		return &LearnedLayer{*blob.Changed, blob.Bases}, nil
	}
	return &LearnedLayer{Learned: *blob.Learned}, nil
}

func writeLayer(ctx context.Context, b lake.Blobs, l *Learned, bases []string) (hash string, err error) {
	blob := layerBlob{Learned: l}
	if len(bases) > 0 {
		blob = layerBlob{Bases: bases, Changed: l}
	}
	text, err := json.Marshal(blob)
	if err != nil {
		return "", fmt.Errorf("cannot encode the item statistics: %w", err)
	}
	if hash, err = lake.Write(ctx, b, text); err != nil {
		return "", fmt.Errorf("cannot store the item statistics: %w", err)
	}
	return hash, nil
}

// LearnedStack holds item statistics as layers, so that an update writes only the items that have changed.
//
// Add merges layers so that each has more than twice as many items as the layer above it. A stack of n items therefore
// has at most log2(n)+2 layers, and a changed item is written O(log n) times on average (the logarithmic method). The
// layers and their hashes depend only on the calls to Add, not on when the stack was written or read.
type LearnedStack struct {
	began  uint64
	sums   LearnedSums
	layers []stackLayer // lowest first
}

type stackLayer struct {
	Learned
	hash string // empty until the layer is written
}

// NewLearnedStack returns an empty stack for the attempts whose Seq is above began.
func NewLearnedStack(began uint64) *LearnedStack {
	return &LearnedStack{began: began, sums: LearnedSums{}}
}

// ReadLearnedStack reads the blob with the given hash and its bases.
func ReadLearnedStack(ctx context.Context, b lake.Blobs, hash string) (*LearnedStack, error) {
	layers, err := readLayers(ctx, b, hash)
	if err != nil {
		return nil, err
	}
	all := mergeAll(layers)
	return &LearnedStack{began: all.Began, sums: all.Sums(), layers: layers}, nil
}

func readLayers(ctx context.Context, b lake.Blobs, hash string) (layers []stackLayer, err error) {
	top, err := ReadLearnedLayer(ctx, b, hash)
	if err != nil {
		return nil, err
	}
	for _, base := range top.Bases {
		l, err := ReadLearnedLayer(ctx, b, base)
		if err != nil {
			return nil, err
		}
		layers = append(layers, stackLayer{l.Learned, base})
	}
	return append(layers, stackLayer{top.Learned, hash}), nil
}

// Sums returns the sums of all items. The caller must not change them.
func (s *LearnedStack) Sums() LearnedSums { return s.sums }

// Add adds new statistics to the stack. They must cover the log from the position of the previous Add up to position.
func (s *LearnedStack) Add(position uint64, added LearnedSums) {
	changed := make(LearnedSums, len(added))
	for item, q := range added {
		sum := *q
		if had := s.sums[item]; had != nil {
			sum.Excess += had.Excess
			sum.Variance += had.Variance
			sum.Answers += had.Answers
			sum.Right += had.Right
		}
		s.sums[item] = &sum
		changed[item] = &sum
	}
	top := Learned{Began: s.began, Position: position, Questions: changed.sorted()}
	for n := len(s.layers); n > 0 && len(s.layers[n-1].Questions) <= 2*len(top.Questions); n-- {
		top.Questions = mergeQuestions(s.layers[n-1].Questions, top.Questions)
		s.layers = slices.Delete(s.layers, n-1, n)
	}
	s.layers = append(s.layers, stackLayer{Learned: top})
}

// Flatten merges all layers into one, which binaries without layer support can read.
func (s *LearnedStack) Flatten() {
	if len(s.layers) > 1 {
		s.layers = []stackLayer{{Learned: *mergeAll(s.layers)}}
	}
}

// Write stores the layers that are not stored yet. It returns the hash of the top layer, which identifies the whole stack, and the
// hashes of its bases. The hash is empty if nothing was ever added.
func (s *LearnedStack) Write(ctx context.Context, b lake.Blobs) (hash string, bases []string, err error) {
	for k := range s.layers {
		if k > 0 {
			bases = append(bases, hash)
		}
		l := &s.layers[k]
		if l.hash == "" {
			if l.hash, err = writeLayer(ctx, b, &l.Learned, bases); err != nil {
				return "", nil, err
			}
		}
		hash = l.hash
	}
	return hash, bases, nil
}

// mergeAll merges one or more layers. For each item, the highest layer's entry wins.
func mergeAll(layers []stackLayer) *Learned {
	all := layers[len(layers)-1].Learned
	for _, l := range slices.Backward(layers[:len(layers)-1]) {
		all.Questions = mergeQuestions(l.Questions, all.Questions)
	}
	return &all
}

// mergeQuestions merges two lists that are sorted by item. If an item is in both, the entry from newer wins.
func mergeQuestions(older, newer []LearnedQuestion) []LearnedQuestion {
	all := make([]LearnedQuestion, 0, len(older)+len(newer))
	for len(older) > 0 && len(newer) > 0 {
		switch strings.Compare(older[0].Item, newer[0].Item) {
		case -1:
			all = append(all, older[0])
			older = older[1:]
		case 0:
			older = older[1:]
		default:
			all = append(all, newer[0])
			newer = newer[1:]
		}
	}
	return append(append(all, older...), newer...)
}
