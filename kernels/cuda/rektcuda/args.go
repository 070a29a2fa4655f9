package rektcuda

import "cohort/kernels/cuda"

// The structs below are passed to the kernels as raw bytes, so their fields must match the structs in src in type and
// order.

type sequence struct {
	first, end int32
	id         uint32
}

type answer struct {
	sequence, skill, item, skillSum, itemSum, known int32
	right, label                                    int16
}

type times struct{ asked, answered int64 }

type tensors struct{ es, ei, a, lstm, wo, bo, ts, ti, w, b, clocks cuda.Pointer }

type dropout struct {
	seed, purpose, epoch, least uint32
	gain                        float32
	on                          int32
}

type waveArgs struct {
	params, sums                                           tensors
	count, loss, worst, transposed                         cuda.Pointer
	sequences, answers, times                              cuda.Pointer
	links, order, inputs, gates, cBefore, tc, h, dRead, dh cuda.Pointer
	joined, embedded, outputs, floorOutputs, change, da    cuda.Pointer
	kept, logits, retained                                 cuda.Pointer
	drop                                                   dropout
	training, hideItems                                    int32
	n, sequenceCount, groups                               int32
	hidden, items, clocks, floor                           int32
	_                                                      int32
}

type meanArgs struct {
	to, params, sums, ids, worst               cuda.Pointer
	scale                                      float64
	n, clocks                                  int64
	skillRows, itemRows, skills, items, hidden int32
	_                                          int32
}

type updateArgs struct{ skills, items, rest cuda.AdamArgs }
