package kafka

import "encoding/json"

// Gap implements source.GapCounter. It counts offsets, which include the markers of transactions.
func (k *Source) Gap(plan json.RawMessage) (int64, error) {
	p, err := parseKafkaPlan(plan)
	return p.gap(), err
}

func (p kafkaPlan) gap() (offsets int64) {
	for _, s := range p.spans() {
		offsets += s.Gap
	}
	return offsets
}

// refuseGap returns an error if the plan skips offsets.
func (p kafkaPlan) refuseGap() error {
	for _, s := range p.spans() {
		if s.Gap > 0 {
			return s.errorf("offset %d is needed, but retention has deleted the offsets below %d (in all partitions, %d records expired unread)",
				s.Start-s.Gap, s.Start, p.gap())
		}
	}
	return nil
}

// noteGapsOfAdded sets the Gap of the partitions that were added since the previous plan, whose spans are in done.
func noteGapsOfAdded(current, done []span) {
	if len(done) == 0 {
		return // the first plan of a topic starts at its oldest records
	}
	for k, s := range current {
		if s.Partition > done[len(done)-1].Partition {
			current[k].Gap = s.Start
		}
	}
}
