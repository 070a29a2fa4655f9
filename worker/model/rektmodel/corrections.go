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

func (n *network) CorrectionsWith(below model.Corrections, hash string, changed []checkpoint.LearnedQuestion) model.Corrections {
	if below == nil {
		below = n.trained
	}
	byItem := make(map[int64]model.ItemCorrection, len(changed))
	all := append(slices.Clip(below), model.CorrectionLayer{Hash: hash, ByItem: byItem})
	for _, q := range changed {
		item := n.read(model.Answer{Item: q.Item}).Item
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
