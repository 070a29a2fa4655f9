package jobfile_test

import (
	"math/big"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/kernels"
)

// A sum of int64 values wraps around. The kernels reject a sum that reaches kernels.SumLimit, so a wrong sum is accepted
// only if the true sum comes within SumLimit of 2^64.
func TestMaxStepContributions_PreventsUndetectedOverflow(t *testing.T) {
	largest := big.NewInt(int64(kernels.FixedLimit*kernels.FixedOne) - 1)
	reach := largest.Mul(largest, big.NewInt(jobfile.MaxStepContributions))
	if reach.Add(reach, big.NewInt(kernels.SumLimit)); reach.BitLen() > 64 {
		t.Errorf("the largest sum plus SumLimit is %v, want less than 2^64", reach)
	}
}
