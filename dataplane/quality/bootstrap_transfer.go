package quality

import (
	"encoding/json"
	"errors"
)

// MarshalJSON encodes the bootstrap for another worker. The format may change with a feature level, so it must not be stored.
func (b *Bootstrap) MarshalJSON() ([]byte, error) {
	var c coder
	b.transfer(&c)
	return json.Marshal(c.data)
}

// UnmarshalJSON reverses MarshalJSON.
func (b *Bootstrap) UnmarshalJSON(text []byte) error {
	c := coder{isReading: true}
	if err := json.Unmarshal(text, &c.data); err != nil {
		return err
	}
	b.transfer(&c)
	if c.hasFailed || len(c.data) > 0 {
		return errors.New("the input of the bootstrap is invalid")
	}
	return nil
}

func (b *Bootstrap) transfer(c *coder) {
	bins := &b.bins
	transfer(c, &b.candidates, &bins.bins, &bins.rares, &bins.deciles)
	c.require(b.candidates > 0 && b.candidates <= maxSample)
	c.require(bins.bins > 0 && bins.bins <= maxBins+1)
	c.require(bins.rares >= 0 && bins.rares <= len(c.data)) // some student has each rare skill
	c.require(bins.deciles > 0 && bins.deciles <= maxDeciles)
	for k := range bins.tenth {
		transfer(c, &bins.tenth[k])
		c.require(bins.tenth[k] < maxDeciles)
	}
	transferList(c, &b.accepted, func(s *binnedStudent) {
		transfer(c, &s.rate, &s.activity)
		c.require(s.rate < rateCells)
		transferList(c, &s.skills, func(a *binAnswers) {
			transfer(c, &a.n, &a.right, &a.rare)
			transfer(c, &a.bin)
			c.require(int(a.rare) <= bins.rares && a.bin <= maxBins)
		})
	})
	c.require(len(b.accepted) > 0)
}
