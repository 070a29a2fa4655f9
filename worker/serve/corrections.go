package serve

import (
	"slices"

	"cohort/dkt/checkpoint"
)

// corrections are what is added to the logits of questions. The first layer has the corrections from training, and each further
// one has those that a layer of the live item statistics has changed (see checkpoint.LearnedStack). Layers are immutable and shared.
type corrections []correctionLayer

type correctionLayer struct {
	hash   string                   // of the blob; empty for the first layer
	byItem map[int64]itemCorrection // by the model's number of the item
}

type itemCorrection struct {
	value float32
	// live has the live sums of the item. There are several if the model reads several names as this item, such as "1" and "1.0".
	live []checkpoint.Question
}

// of returns the correction of a question with an item, or without one.
func (c corrections) of(item int64) float32 {
	if item == 0 {
		return 0
	}
	return c.find(item).value
}

func (c corrections) find(item int64) itemCorrection {
	for _, layer := range slices.Backward(c) {
		if found, ok := layer.byItem[item]; ok {
			return found
		}
	}
	return itemCorrection{}
}

// trainedCorrections returns the corrections by the sums of the training alone.
func trainedCorrections(trained map[int64]checkpoint.Question) corrections {
	byItem := make(map[int64]itemCorrection, len(trained))
	for item, q := range trained {
		byItem[item] = itemCorrection{value: q.Correction()}
	}
	return corrections{{byItem: byItem}}
}

func (n *rektNetwork) correctionsWith(below corrections, hash string, changed []checkpoint.LearnedQuestion) corrections {
	if below == nil {
		below = n.trained
	}
	byItem := make(map[int64]itemCorrection, len(changed))
	all := append(slices.Clip(below), correctionLayer{hash, byItem})
	for _, q := range changed {
		item := n.read(answer{item: q.Item}).Item
		if item == 0 {
			continue
		}
		live, sum := []checkpoint.Question{q.Question}, n.questions[item]
		for _, other := range all.find(item).live {
			if other.Item != q.Item {
				live = append(live, other)
			}
		}
		for _, one := range live {
			sum.Excess += one.Excess
			sum.Variance += one.Variance
		}
		byItem[item] = itemCorrection{sum.Correction(), live}
	}
	return all
}
