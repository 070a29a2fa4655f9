package rektmodel

import (
	"slices"

	"cohort/dkt/checkpoint"
	"cohort/worker/model"
)

// trainedCorrections returns the corrections from training, without live updates.
func trainedCorrections(trained map[int64]checkpoint.Question) model.Corrections {
	byItem := make(map[int64]model.ItemCorrection, len(trained))
	for item, q := range trained {
		byItem[item] = model.ItemCorrection{Value: q.Correction()}
	}
	return model.Corrections{{ByItem: byItem}}
}

// correctionTable speeds up the corrections from training, which a replay looks up for every answer.
type correctionTable struct {
	embedded []float32 // by item number
	all      model.Corrections
}

func newCorrectionTable(all model.Corrections, items int) correctionTable {
	embedded := make([]float32, items+1)
	for item := range embedded {
		embedded[item] = all.Of(int64(item))
	}
	return correctionTable{embedded, all}
}

func (c *correctionTable) of(item int64) float32 {
	if item < 0 {
		return c.all.Of(item)
	}
	return c.embedded[item]
}

func (n *network) CorrectionsWith(below model.Corrections, hash string, changed []checkpoint.LearnedQuestion) model.Corrections {
	if below == nil {
		below = n.trained
	}
	byItem := make(map[int64]model.ItemCorrection, len(changed))
	all := append(slices.Clip(below), model.CorrectionLayer{Hash: hash, ByItem: byItem})
	for _, q := range changed {
		item := n.itemNumber(q.Item)
		if item == 0 {
			continue
		}
		live := []checkpoint.Question{q.Question}
		sum := n.questions[item]
		for _, other := range all.Find(item).Live {
			if other.Item != q.Item {
				live = append(live, other)
			}
		}
		for _, one := range live {
			sum.Excess += one.Excess
			sum.Variance += one.Variance
		}
		byItem[item] = model.ItemCorrection{Value: sum.Correction(), Live: live}
	}
	return all
}
