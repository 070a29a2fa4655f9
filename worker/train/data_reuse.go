package train

import (
	"cohort/coordinator/wire"
	"cohort/worker/task"
)

// corpusKey holds everything besides the shard set that determines a Corpus.
type corpusKey struct {
	folds      string // hash of the fold table, or ""
	split      wire.Split
	window     int
	kind       string
	readsItems bool
}

// keptCorpus is the value that LoadCorpus keeps with a shard set. Nothing modifies it.
type keptCorpus struct {
	key    corpusKey
	corpus *Corpus
}

// reuseCorpus returns a copy of the corpus that was last built from a shard set, if it has the same key. Otherwise it calls build.
// Building takes several passes over all answers, and a job's trials, training and evaluation need the same corpus.
func reuseCorpus(env task.Env, set string, key corpusKey, build func() (*Corpus, error)) (*Corpus, error) {
	if env.Derived == nil {
		return build()
	}
	place := env.Derived(set)
	kept, ok := place.Load().(keptCorpus)
	if !ok || kept.key != key {
		built, err := build()
		if err != nil {
			return nil, err
		}
		kept = keptCorpus{key: key, corpus: built}
		place.Store(kept)
	}
	return kept.corpus.clone(), nil
}

// clone returns a corpus whose fields a task may replace. It shares the histories and the sequences, which are immutable.
func (c *Corpus) clone() *Corpus {
	own := *c
	if c.timed != nil {
		timed := *c.timed
		timed.past = &own
		own.timed = &timed
	}
	return &own
}
