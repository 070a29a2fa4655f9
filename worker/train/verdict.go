package train

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/wire"
	"cohort/dkt"
	"cohort/worker/task"
)

// ArithmeticError ends a task that has evidence of wrong arithmetic. The stage's checkpoints and the states of all its tasks
// may be affected, and must be discarded.
type ArithmeticError struct {
	faulty    bool // the task's own worker computed wrongly
	undecided bool // the faulty worker is unknown, so a retry might use it again
	text      string
}

func (e *ArithmeticError) Error() string { return e.text }

// Unwrap returns a *task.WrongArithmeticError if the task's own worker is faulty, so that the worker suspends itself.
func (e *ArithmeticError) Unwrap() error {
	if !e.faulty {
		return nil
	}
	return &task.WrongArithmeticError{Reason: "its gradients differed from another worker's, and a third computation confirmed the error"}
}

// cause returns the cause to report. An undecided mismatch is fatal, because a retry might use the faulty worker again.
// Any other mismatch is a worker's fault, which does not count against the stage's retries.
func (e *ArithmeticError) cause() wire.Cause {
	if e.undecided {
		return wire.CauseFatal
	}
	return wire.CausePeer
}

// DiscardsState reports whether a task's error requires its stage to restart from scratch.
func DiscardsState(err error) bool {
	_, ok := errors.AsType[*ArithmeticError](err)
	return ok
}

// closingNetwork is a network that must be closed.
type closingNetwork interface {
	dkt.Network
	Close() error
}

// vote is the digest that a member computed for a disputed share.
type vote struct {
	rank   int
	digest int64
}

// resolve finds out which member caused a mismatch between the owner of a share and the member that recomputed it. It
// always returns an *ArithmeticError, even if the round breaks meanwhile, because the member must not carry its state
// into another round.
func (a *auditor) resolve(owner, checker vote) *ArithmeticError {
	mismatch := fmt.Sprintf("workers %s and %s computed different gradients for the same sequences", a.nodes[owner.rank], a.nodes[checker.rank])
	faulty, err := a.findFaulty(owner, checker)
	if err != nil {
		text := fmt.Sprintf("%s, and the third computation was interrupted (%v), so training restarts from scratch", mismatch, err)
		return &ArithmeticError{text: text}
	}
	if len(faulty) == 0 {
		return &ArithmeticError{
			undecided: true,
			text:      mismatch + ", and no third computation could decide which is faulty: test both machines, or train on at least three workers",
		}
	}

	var names []string
	for _, rank := range faulty {
		names = append(names, a.nodes[rank])
	}
	text := fmt.Sprintf("%s, and a third computation showed that %s is wrong, so training restarts from scratch",
		mismatch, strings.Join(names, " and "))
	return &ArithmeticError{faulty: slices.Contains(faulty, a.member.Rank), text: text}
}

// findFaulty returns the ranks that fail their known-answer check. If all pass, it returns the ranks that a majority outvotes.
func (a *auditor) findFaulty(owner, checker vote) ([]int, error) {
	failed, err := a.findFailedChecks()
	if err != nil {
		return nil, err
	}
	if len(failed) > 0 {
		return failed, nil
	}
	votes, err := a.collectVotes(owner.rank, checker.rank)
	if err != nil {
		return nil, err
	}
	votes = append(votes, owner, checker)
	return findOutvoted(votes), nil
}

// findFailedChecks runs the known-answer check on all members, and returns the ranks that fail it.
func (a *auditor) findFailedChecks() (ranks []int, err error) {
	ownFailed := int64(0)
	if a.checkKernels() != nil {
		ownFailed = 1
	}
	gathered, err := a.gather(ownFailed)
	if err != nil {
		return nil, err
	}
	for rank, failed := range gathered[0] {
		if failed != 0 {
			ranks = append(ranks, rank)
		}
	}
	return ranks, nil
}

// collectVotes returns further results for the owner's share. They come from all other members of the owner's kind. If there is no
// such member, the owner and the checker each compute the share with their reference engine.
func (a *auditor) collectVotes(owner, checker int) ([]vote, error) {
	var voters []int
	for rank, kind := range a.kinds {
		if kind == a.kinds[owner] && rank != owner && rank != checker {
			voters = append(voters, rank)
		}
	}
	useReference := len(voters) == 0 && a.reference != nil
	if useReference {
		voters = []int{owner, checker}
	}

	var result shareResult
	var err error
	isVoter := slices.Contains(voters, a.member.Rank)
	if isVoter && useReference {
		result, err = a.computeReference(owner)
	} else if isVoter {
		result, err = a.computeShare(a.Network, owner)
	}
	if err != nil {
		return nil, err
	}

	// All members take part in the exchange, including those that do not vote.
	gathered, err := a.gather(result.digest)
	if err != nil {
		return nil, err
	}
	digests := gathered[0]
	votes := make([]vote, len(voters))
	for k, rank := range voters {
		votes[k] = vote{rank: rank, digest: digests[rank]}
	}
	return votes, nil
}

// computeReference computes a rank's share with the reference engine.
func (a *auditor) computeReference(rank int) (shareResult, error) {
	// Bring the weights up to date, because the reference engine cannot see the updates that this engine has deferred.
	if err := a.Settle(a.step.params, a.step.moment1, a.step.moment2); err != nil {
		return shareResult{}, err
	}
	engine, err := a.reference()
	if err != nil {
		return shareResult{}, err
	}
	result, err := a.computeShare(engine, rank)
	return result, errors.Join(err, engine.Close())
}

// findOutvoted returns the sorted ranks that have a vote against the majority. It returns nil unless more than half of the votes agree.
func findOutvoted(votes []vote) (ranks []int) {
	majority, ok := majorityDigest(votes)
	if !ok {
		return nil
	}
	for _, v := range votes {
		if v.digest != majority {
			ranks = append(ranks, v.rank)
		}
	}
	slices.Sort(ranks)
	return ranks
}

// majorityDigest returns the digest that has more than half of the votes, or false if there is none.
func majorityDigest(votes []vote) (int64, bool) {
	counts := map[int64]int{}
	for _, v := range votes {
		counts[v.digest]++
		if 2*counts[v.digest] > len(votes) {
			return v.digest, true
		}
	}
	return 0, false
}
